using System.Security.Cryptography;
using System.Text;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Skep.Api;
using Skep.Manager.VolumeOperations;
using Skep.V1;
using StepAction = Skep.V1.VolumeStep.Types.Action;

namespace Skep.Manager.StackBackups;

/// <summary>
/// One stack's backups at a location, as the leader sees them. The manifests are in the restic repository <c>_stack.NAME</c>, which has the
/// location's passphrase. Each part has its own beside it, with a derived key, so a node that gets the key of a volume can read nothing
/// else.
/// </summary>
/// <param name="host">The host name of new snapshots. Those with another are never deleted.</param>
internal sealed class StackRepository(BackupRepository location, string stack, string host, IVolumeSession session, int keyIterations)
{
    /// <summary>The name of a part.</summary>
    public const string Manifests = "", Images = "_images", Topics = VolumeBackups.Streams;

    public const uint Format = 1;

    private const int MaxManifestBytes = 16 * 1024 * 1024;
    private const int KeyBytes = 32;

    private readonly Lazy<Task<byte[]>> _key = new(() => Task.Run(() => Rfc2898DeriveBytes.Pbkdf2(
        location.Passphrase, Encoding.UTF8.GetBytes($"skep stack {stack}"), keyIterations, HashAlgorithmName.SHA256, KeyBytes)));

    public string Host => host;

    /// <summary>Another team may take a stack's name later, so the host name has the owner.</summary>
    public static string HostOf(string clusterId, string owner) => clusterId + SuffixOf(owner);

    public static bool IsOfOwner(BackupSnapshot snapshot, string owner) =>
        snapshot.ClusterId.EndsWith(SuffixOf(owner), StringComparison.Ordinal);

    /// <summary>The directory of a part, below the location.</summary>
    public string NameOf(string part) => VolumeBackups.OfStack(stack) + (part == Manifests ? "" : $"~{part}");

    /// <summary>The location with a part's key.</summary>
    public async Task<BackupRepository> AccessToAsync(string part) => part == Manifests ? location : new(location)
    {
        Passphrase = Convert.ToHexStringLower(HMACSHA256.HashData(await _key.Value, Encoding.UTF8.GetBytes(part))),
    };

    public async Task<VolumeStep> StepAsync(string part, StepAction action) =>
        new() { Action = action, Repository = (await AccessToAsync(part)).Of(NameOf(part)), ClusterId = host };

    public async Task OpenAsync(string part, CancellationToken ct) =>
        await session.RunAsync(await StepAsync(part, StepAction.OpenRepository), ct);

    /// <summary>The verified snapshots, the oldest first.</summary>
    public async Task<List<BackupSnapshot>> ListAsync(string part, CancellationToken ct) =>
        [.. (await session.RunAsync(await StepAsync(part, StepAction.List), ct)).Snapshots];

    public async Task CheckAsync(string part, string snapshot, CancellationToken ct) =>
        await session.RunAsync(new VolumeStep(await StepAsync(part, StepAction.Check)) { Snapshot = snapshot }, ct);

    /// <summary>Deletes snapshots, and the unverified ones.</summary>
    public async Task DeleteAsync(string part, IEnumerable<string> snapshots, CancellationToken ct) =>
        await session.RunAsync(new VolumeStep(await StepAsync(part, StepAction.Prune)) { Expired = { snapshots } }, ct);

    /// <summary>Makes an unverified snapshot of a stream.</summary>
    public async Task<VolumeStepResult> WriteAsync(
        string part, Func<Stream, CancellationToken, Task> write, CancellationToken ct, Timestamp? datedAt = null)
    {
        var step = new VolumeStep(await StepAsync(part, StepAction.BackUp)) { DatedAt = datedAt };
        return await session.RunAsync(step, SessionStreams.SourceOf(write), output: null, ct);
    }

    public async Task ReadAsync(string part, string snapshot, Func<Stream, CancellationToken, Task> read, CancellationToken ct)
    {
        var step = new VolumeStep(await StepAsync(part, StepAction.Fetch)) { Snapshot = snapshot };
        DataSource source = (sink, token) => session.RunAsync(step, input: null, sink, token);
        await source.ReadAsync(read, ct);
    }

    public async Task<StackBackupManifest> ReadManifestAsync(string snapshot, CancellationToken ct)
    {
        using var content = new MemoryStream();
        var step = new VolumeStep(await StepAsync(Manifests, StepAction.Fetch)) { Snapshot = snapshot };
        await session.RunAsync(step, input: null, Append, ct);
        try
        {
            StackBackupManifest manifest = StackBackupManifest.Parser.ParseFrom(content.ToArray());
            return manifest is { Format: Format, Stack: not null } ? manifest
                : throw new IOException($"backup {snapshot[..8]} has format {manifest.Format}, and this leader reads {Format}; upgrade it");
        }
        catch (InvalidProtocolBufferException e)
        {
            throw new IOException($"snapshot {snapshot[..8]} is not the backup of a stack; choose another with --snapshot", e);
        }

        ValueTask Append(ByteString data, CancellationToken token) => content.Length + data.Length <= MaxManifestBytes
            ? content.WriteAsync(data.Memory, token)
            : throw new IOException($"snapshot {snapshot[..8]} exceeds {ByteSizes.Format(MaxManifestBytes)}, so it is not a manifest");
    }

    /// <summary>Each part of a backup with its snapshot.</summary>
    public static IEnumerable<(string Part, string Snapshot)> PartsOf(StackBackupManifest manifest) => manifest.Volumes
        .Where(static volume => volume.CopyOf.Length == 0).Select(static volume => (Part: volume.Name, volume.Snapshot))
        .Append((Images, manifest.ImagesSnapshot)).Append((Topics, manifest.TopicsSnapshot)).Where(static part => part.Item2.Length > 0);

    public static string PartOf(BackedUpVolume volume) => volume.CopyOf.Length > 0 ? volume.CopyOf : volume.Name;

    public static string PartFor(string nodeName, string path) => $"_directory-{HashOf($"{nodeName}:{path}")}";

    public static string Describe(string part, StackBackupManifest manifest) => part switch
    {
        Manifests => "the manifest",
        Images => "the images",
        Topics => "the topics",
        _ => Describe(manifest.Volumes.First(volume => volume.Name == part)),
    };

    public static string Describe(BackedUpVolume volume) =>
        volume.Path.Length > 0 ? $"the directory {UserText.Short(volume.Path)}" : $"volume {volume.Name}";

    private static string SuffixOf(string owner) => owner.Length == 0 ? "" : $".{HashOf(owner)}";

    private static string HashOf(string text) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)).AsSpan(0, 8));
}
