using Skep.Linux;

namespace Skep.Router;

/// <summary>The limits that the README lists. Tests lower those that are large, or that Kestrel measures with its own clock.</summary>
internal sealed record RouterLimits
{
    public const int RequestLineBytes = 16 * 1024;
    public const int HeaderBytes = 64 * 1024;
    public const int HeaderCount = 200;
    public const int Http2Streams = 128;
    public const int MinBodyBytesPerSecond = 100;
    public const int AuthBodyBytes = 1024 * 1024;

    public static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(3);
    public static readonly TimeSpan HoldTimeout = TimeSpan.FromSeconds(10);
    public static readonly TimeSpan ResponseTimeout = TimeSpan.FromMinutes(5);
    public static readonly TimeSpan AuthTimeout = TimeSpan.FromSeconds(30);
    public static readonly TimeSpan SilenceBeforeProbe = TimeSpan.FromSeconds(2);
    public static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(2);
    public static readonly TimeSpan TaskIdleTimeout = TimeSpan.FromSeconds(60);

    // Clients and tasks each get two fifths of the file descriptors, so that the rest of the process never runs out.
    private static readonly int Sockets = (int)Math.Min(32_768, OwnProcess.MaxOpenFiles() / 5 * 2);

    public int Connections { get; init; } = Sockets;

    public int Requests { get; init; } = Sockets;

    public int RequestsPerService { get; init; } = Sockets / 2;

    public int HeldRequestsPerService { get; init; } = 4_096;

    public TimeSpan HandshakeTimeout { get; init; } = TimeSpan.FromSeconds(10);

    public TimeSpan HeaderTimeout { get; init; } = TimeSpan.FromSeconds(10);

    public TimeSpan IdleTimeout { get; init; } = TimeSpan.FromMinutes(3);

    public TimeSpan SlowBodyGracePeriod { get; init; } = TimeSpan.FromSeconds(30);

    public TimeSpan StopTimeout { get; init; } = TimeSpan.FromSeconds(3);
}
