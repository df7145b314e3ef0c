namespace Skep.WebConsole.Bridge;

/// <summary>Keeps one person from occupying the manager with reads, and from pushing others' entries out of the audit list.</summary>
internal sealed class PersonalLimits
{
    public const int MaxChangesAtOnce = 500;

    public static readonly TimeSpan TimePerChange = TimeSpan.FromSeconds(1);

    private const int MaxReadsAtOnce = 4;

    private readonly Lock _gate = new();

    // Until when the person's changes reach, if each counts for its time.
    private DateTimeOffset _owedUntil;

    /// <summary>Further reads wait here.</summary>
    public SemaphoreSlim Reads { get; } = new(MaxReadsAtOnce);

    /// <exception cref="Grpc.Core.RpcException">There were too many.</exception>
    public void CountChange(DateTimeOffset now)
    {
        lock (_gate)
        {
            DateTimeOffset next = (_owedUntil > now ? _owedUntil : now) + TimePerChange;
            _owedUntil = next - now <= TimePerChange * MaxChangesAtOnce
                ? next
                : throw Refusal.TooMuch($"after {MaxChangesAtOnce} changes in a row, a person may make one a second: try again");
        }
    }
}
