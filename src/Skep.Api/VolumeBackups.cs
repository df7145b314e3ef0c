namespace Skep.Api;

/// <summary>What clients, managers and nodes share about backups of volumes.</summary>
public static class VolumeBackups
{
    /// <summary>Stands for the cluster's state. No volume can have this name.</summary>
    public const string Cluster = "_cluster";

    /// <summary>The size of a message with a volume's data.</summary>
    public const int ChunkBytes = 64 * 1024;

    /// <summary>"volume NAME", or "the cluster".</summary>
    public static string Subject(string volume) => volume == Cluster ? "the cluster" : $"volume {UserText.Short(volume)}";

    /// <summary>Completes the error for a backup of the other kind.</summary>
    public static string HowToRestore(bool isDump) => isDump
        ? "is the output of a command; restore it with --command, such as --command psql"
        : "has a volume's files; restore it without --command";
}
