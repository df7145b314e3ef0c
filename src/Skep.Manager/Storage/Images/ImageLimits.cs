namespace Skep.Manager.Images;

/// <summary>The limits and timeouts of the cluster's images.</summary>
internal static class ImageLimits
{
    public const long MaxBlobBytes = 32L << 30;
    public const int MaxConfigBytes = 4 << 20;
    public const int MaxChunkBytes = 1 << 20;

    /// <summary>Zstandard's levels up to 19 stay within this window of 8 MiB.</summary>
    public const int MaxWindowLog = 23;

    public const int MaxLayers = 128;
    public const int MaxNames = 1_000;
    public const int MaxTagsPerName = 500;
    public const int MaxImages = 10_000;
    public const int MaxLabels = 16;
    public const int MaxLabelChars = 300;

    public const int MaxUploads = 8;
    public const int MaxFinishes = 16;
    public const int MaxFetches = 16;
    public const int MaxDownloads = 3;

    /// <summary>A transfer must make progress within this time.</summary>
    public static readonly TimeSpan StallTimeout = TimeSpan.FromMinutes(1);

    /// <summary>How long FinishPush waits for the second copy.</summary>
    public static readonly TimeSpan FinishTimeout = TimeSpan.FromMinutes(10);

    /// <summary>How long a blob is kept after a push last needed it. It must exceed <see cref="FinishTimeout"/>.</summary>
    public static readonly TimeSpan PushLease = TimeSpan.FromMinutes(30);

    /// <summary>How long an image without a tag is kept after its last use.</summary>
    public static readonly TimeSpan UnusedGrace = TimeSpan.FromHours(1);

    /// <summary>The free space that blobs leave for the Raft log: 10 % of the disk, at least 256 MiB and at most 20 GiB.</summary>
    public static long ReserveOf(long diskBytes) => Math.Clamp(diskBytes / 10, 256L << 20, 20L << 30);
}
