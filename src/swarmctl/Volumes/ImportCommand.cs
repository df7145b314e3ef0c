using System.CommandLine;
using System.IO.Pipelines;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Flags;
using static Swarmctl.Volumes.BackupFlags;
using static Swarmctl.Volumes.OperationCalls;

namespace Swarmctl.Volumes;

/// <summary><c>swarmctl volume import</c>: a restore whose files come from a directory or a tar archive.</summary>
internal static class ImportCommand
{
    private static readonly Argument<string[]> Name = CommandFactory.Words("VOLUME");
    private static readonly Option<string> From = CommonFlags.Text(
        "--from", "Directory or tar archive on this machine, also with gzip or zstd; - reads an archive from the standard input", "path");
    private static readonly Option<string> Strip = CommonFlags.Text(
        "--strip-components", "Remove this many leading directories from the archive's paths", "number");

    public static Command Make() => CommandFactory.Make(
        "import", "Fill a volume from a directory or a tar archive, with its owners and modes", RunAsync,
        Name, From, Strip, RestoreCommand.Node, RestoreCommand.Replace);

    private static async Task RunAsync(Session s, CancellationToken ct)
    {
        var request = new RestoreVolumeRequest
        {
            Volume = s.One(Name, VolumeCommands.NameMissing),
            File = true,
            IsImport = true,
            Replace = s.Flags.GetValue(RestoreCommand.Replace),
        };
        string path = TextOf(s, From) is { Length: > 0 } given ? given
            : throw new UserException("--from is missing: expected a directory or a tar archive");
        int strip = StripComponentsOf(s);
        request.NodeId = await NodeIdAsync(s, RestoreCommand.Node, ct);
        await FinishAsync(s, await SendAsync(s, request, path, strip, ct), ct);
    }

    /// <summary>Starts an import, and sends its files. The operation may not have ended yet.</summary>
    public static async Task<VolumeOperation> SendAsync(
        Session s, RestoreVolumeRequest request, string path, int stripComponents, CancellationToken ct)
    {
        try
        {
            using ImportSource source = await ImportSource.OpenAsync(s, path, stripComponents, ct);
            VolumeOperation operation = await CallAsync(s, (c, options) => c.RestoreAsync(request, options), ct);
            await UploadAsync(s, operation, source, ct);
            return operation;
        }
        catch (Exception e) when (e is IOException or InvalidDataException or UnauthorizedAccessException or ZstdSharp.ZstdException)
        {
            throw new UserException($"cannot import {path}: {e.Message}");
        }
    }

    private static int StripComponentsOf(Session s)
    {
        string text = s.Has(Strip) ? TextOf(s, Strip) : "0";
        return byte.TryParse(text, System.Globalization.CultureInfo.InvariantCulture, out byte count) ? count
            : throw new UserException($"invalid --strip-components {text}: expected a number from 0 to {byte.MaxValue}");
    }

    // The source writes, and the upload reads. If the source fails, the upload lacks its last message, and nothing changes.
    private static async Task UploadAsync(Session s, VolumeOperation operation, ImportSource source, CancellationToken ct)
    {
        var pipe = new Pipe(new(pauseWriterThreshold: 4 << 20, resumeWriterThreshold: 2 << 20, minimumSegmentSize: 64 << 10));
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var writing = Task.Run(() => Write(source, pipe.Writer, ending.Token), CancellationToken.None);
        try
        {
            using var progress = new ImportProgress(s, operation.Volumes[0], source.SizeBytes);
            await new VolumeTransfer(s, operation).UploadAsync(pipe.Reader.AsStream(), ct, progress.Add);
        }
        finally
        {
            await ending.CancelAsync();
            await pipe.Reader.CompleteAsync();
            await writing;
        }
    }

    private static void Write(ImportSource source, PipeWriter pipe, CancellationToken ct)
    {
        try
        {
            using (var output = new BufferedStream(pipe.AsStream(leaveOpen: true), Skep.Api.VolumeBackups.ChunkBytes))
            {
                source.Send(output, ct);
            }
            pipe.Complete();
        }
        catch (Exception e)
        {
            // The reader throws it.
            pipe.Complete(e);
        }
    }
}
