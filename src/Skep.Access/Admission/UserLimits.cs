namespace Skep.Access.Admission;

/// <summary>Keeps one user from overloading the manager with reads, and from pushing others' entries out of the audit log.</summary>
internal sealed class UserLimits
{
    public const int MaxChangesInBurst = 500;

    public static readonly TimeSpan TimePerChange = TimeSpan.FromSeconds(1);

    private const int MaxConcurrentReads = 4;

    private readonly Lock _gate = new();

    // When the token bucket of changes is full again.
    private DateTimeOffset _owedUntil;

    /// <summary>Further reads wait here.</summary>
    public SemaphoreSlim Reads { get; } = new(MaxConcurrentReads);

    /// <exception cref="Grpc.Core.RpcException">There were too many.</exception>
    public void CountChange(DateTimeOffset now)
    {
        lock (_gate)
        {
            DateTimeOffset next = (_owedUntil > now ? _owedUntil : now) + TimePerChange;
            _owedUntil = next - now <= TimePerChange * MaxChangesInBurst
                ? next
                : throw Refusal.TooMuch(
                    $"rate limit exceeded: after {MaxChangesInBurst} changes in a burst, a user may make one per second");
        }
    }
}
