using System.Security.Cryptography;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Skep.Jute;

namespace Skep.Coordination.Serving;

/// <summary>How a member serves its clients.</summary>
internal sealed record MemberOptions
{
    /// <summary>The minimum and maximum session timeouts: 2 and 20 ticks, as in ZooKeeper.</summary>
    public const int MinTimeoutMs = 4_000;

    public const int MaxTimeoutMs = 40_000;

    /// <summary>Whether every read behaves as if it followed a sync.</summary>
    public bool LinearizableReads { get; init; }

    /// <summary>The maximum frame size (<c>jute.maxbuffer</c>).</summary>
    public int MaxFrameBytes { get; init; } = JuteFrame.DefaultMaxBytes;

    /// <summary>Whether hard quotas refuse writes while this member leads.</summary>
    public bool EnforceQuotas { get; init; }

    /// <inheritdoc cref="CoordinationOptions.ReservedParent"/>
    public string? ReservedParent { get; init; }

    /// <summary>Returns the password of a SASL user, or null for an unknown one. null disables SASL.</summary>
    public Func<string, string?>? PasswordOf { get; init; }

    /// <summary>Queues a line for the audit log without blocking; null if auditing is off.</summary>
    public Action<string>? Audit { get; init; }

    /// <summary>Where clients reach this member, host:port; null if it serves none.</summary>
    public Func<string?> ClientAddress { get; init; } = static () => null;

    public ILogger Log { get; init; } = NullLogger.Instance;

    /// <summary>A monotonic clock, in ms.</summary>
    public required Func<long> NowMs { get; init; }

    /// <summary>The time of day, in ms since 1970.</summary>
    public required Func<long> WallMs { get; init; }

    /// <summary>
    /// Schedules <see cref="Member.EndDelay"/> on another thread after <see cref="Replication.BatchDelay.TimeoutMs"/>; null disables the
    /// batch delay.
    /// </summary>
    public Action? StartDelayTimer { get; init; }

    /// <summary>Generates random bytes for session ids and passwords, which must be unpredictable.</summary>
    public Action<Span<byte>> Fill { get; init; } = static bytes => RandomNumberGenerator.Fill(bytes);

    /// <summary>The files that the process has open.</summary>
    public OpenFiles OpenFiles { get; init; } = new();

    /// <summary>The enabled four-letter words.</summary>
    public IReadOnlySet<string> Words { get; init; } = new HashSet<string>();

    /// <summary>The output of <c>conf</c>: one name=value per line.</summary>
    public Func<string> Settings { get; init; } = static () => "";
}
