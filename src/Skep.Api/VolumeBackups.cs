namespace Skep.Api;

/// <summary>What clients, managers and nodes share about backups of volumes.</summary>
public static class VolumeBackups
{
    /// <summary>Stands for the cluster's state. No volume can have this name.</summary>
    public const string Cluster = "_cluster";

    /// <summary>Stands for the records of topics.</summary>
    public const string Streams = "_streams";

    /// <summary>A partition takes a segment for each 2³¹ offsets that it skips after a restore.</summary>
    public const long MaxSkippedOffsets = 1_000_000_000_000;

    /// <summary>The size of a message with a volume's data.</summary>
    public const int ChunkBytes = 64 * 1024;

    private const string StackPrefix = "_stack.";

    /// <summary>The name that stands for a whole stack.</summary>
    public static string OfStack(string stack) => StackPrefix + stack;

    /// <summary>The stack that a name stands for, or null.</summary>
    public static string? StackOf(string volume) =>
        volume.StartsWith(StackPrefix, StringComparison.Ordinal) ? volume[StackPrefix.Length..] : null;

    /// <summary>Whether the leader reads the data, instead of a volume's node.</summary>
    public static bool IsOnLeader(string volume) => volume is Cluster or Streams;

    /// <summary>Names what is backed up, such as "volume NAME".</summary>
    public static string Subject(string volume) => volume switch
    {
        Cluster => "the cluster",
        Streams => "the topics",
        _ when StackOf(volume) is { } stack => $"stack {UserText.Short(stack)}",
        _ => $"volume {UserText.Short(volume)}",
    };

    /// <summary>The command that runs a scheduled backup now.</summary>
    public static string CommandFor(string volume) => volume switch
    {
        Cluster => "swarmctl cluster backup --now",
        Streams => "swarmctl streams backup",
        _ when StackOf(volume) is { } stack => $"swarmctl stack backup {stack}",
        _ => $"swarmctl volume backup {volume}",
    };

    /// <summary>The command that cancels an operation.</summary>
    public static string CancelCommandFor(string volume) =>
        StackOf(volume) is { } stack ? $"swarmctl stack backups --cancel {stack}" : $"swarmctl volume cancel {volume}";

    /// <summary>Completes the error for a backup of the other kind.</summary>
    public static string HowToRestore(bool isDump) => isDump
        ? "is the output of a command; restore it with --command, such as --command psql"
        : "has a volume's files; restore it without --command";
}
