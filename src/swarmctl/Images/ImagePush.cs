using System.Security.Cryptography;
using Grpc.Core;
using Skep.Specs;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Output;

namespace Swarmctl.Images;

/// <summary>Sends one image from the user's engine to the cluster.</summary>
internal sealed class ImagePush
{
    public const int MaxAttempts = 6;

    // The leader responds once another manager has copied the image.
    private static readonly TimeSpan FinishTimeout = TimeSpan.FromMinutes(30);

    private readonly Session _s;
    private readonly DockerCommand _docker;
    private readonly LocalImage _image;
    private readonly PushImageRequest _request;
    private readonly PushProgress _progress;
    private bool _hasStarted;

    public ImagePush(
        Session s, DockerCommand docker, LocalImage image, ClusterImage name, IDictionary<string, string> labels, bool isSilent)
    {
        (_s, _docker, _image, _progress) = (s, docker, image, new(s, image, isSilent));

        // The ID is usually the config's digest. If it is not, the cluster lacks it, and the archive reveals the right one.
        _request = new() { Name = $"{name.Name}:{name.Tag}", Labels = { labels }, Digest = image.Id, LayerDigests = { image.Layers } };
    }

    // /tmp is often in memory.
    private string TemporaryDirectory => _s.Around.Variable("TMPDIR") is { Length: > 0 } given ? given
        : Directory.Exists("/var/tmp") ? "/var/tmp"
        : Path.GetTempPath();

    /// <summary>Pushes the image, and prints the manager's warnings. It starts again after a change of leader.</summary>
    public async Task<ImageRow> RunAsync(CancellationToken ct)
    {
        for (int attempt = 1; ; attempt++)
        {
            try
            {
                FinishPushResponse finished = await AttemptAsync(ct);
                foreach (string warning in finished.Warnings)
                {
                    _s.Around.Warn(warning);
                }
                return finished.Image;
            }
            catch (RpcException e) when (MayPass(e))
            {
                string reason = OneLine.Of(ControlConnection.WhyUnreachable(e, _s.Connection.Socket) ?? e.Status.Detail);
                if (attempt == MaxAttempts)
                {
                    throw new UserException($"the push of {_request.Name} failed {MaxAttempts} times: {reason}");
                }
                _s.Around.Warn($"the push of {_request.Name} was interrupted, and starts again: {reason}");
                await Task.Delay(TimeSpan.FromSeconds((1 << (attempt - 1)) - 1), _s.Time, ct);
            }
        }
    }

    private bool MayPass(RpcException e) => _hasStarted
        ? e.StatusCode is StatusCode.Unavailable or StatusCode.FailedPrecondition or StatusCode.Aborted
        : e.StatusCode == StatusCode.Unavailable && ControlConnection.WhyUnreachable(e, "") is null;

    private async Task<FinishPushResponse> AttemptAsync(CancellationToken ct)
    {
        try
        {
            StartPushResponse started =
                await ImageCalls.CallAsync(_s, (c, token) => c.StartPushAsync(_request, cancellationToken: token), ct);
            _hasStarted = true;
            foreach (string digest in _image.Layers.Except(started.MissingDigests))
            {
                _progress.Present(digest);
            }
            if (started.MissingDigests.Count > 0)
            {
                await UploadAsync([.. started.MissingDigests], ct);
            }
            _progress.Status("Waiting for the managers to store the image");
            return await ImageCalls.CallAsync(_s, (c, token) => c.FinishPushAsync(_request, cancellationToken: token), ct, FinishTimeout);
        }
        finally
        {
            _progress.Status("");
        }
    }

    private async Task UploadAsync(HashSet<string> missing, CancellationToken ct)
    {
        _progress.Status($"Exporting {_image.Name} from the engine");
        var sender = new BlobSender(_s, _progress);
        using var spool = new ArchiveSpool(TemporaryDirectory);
        using Stream export = _image.Export(_docker, ct);
        var archive = new ImageArchive(
            _image, [.. missing.Intersect(_image.Layers)], spool,
            (digest, layer, size) => sender.SendAsync(_request, digest, layer, size, ct));
        byte[] config = await archive.ReadAsync(export);
        string configDigest = "sha256:" + Convert.ToHexStringLower(SHA256.HashData(config));
        if (configDigest != _request.Digest || missing.Contains(configDigest))
        {
            _request.Digest = configDigest;
            await sender.SendAsync(_request, configDigest, new MemoryStream(config), config.Length, ct);
        }
    }
}
