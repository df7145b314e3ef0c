namespace Skep.Manager.Orchestration;

/// <summary>How many tasks one round may put in flight. Small requests also draw on a reserve, so they overtake a burst.</summary>
/// <param name="free">The free capacity; negative while the reserve is in use.</param>
internal sealed class TaskBudget(int free)
{
    public const int SmallRequest = 10;
    public const int Reserve = 500;

    public static TaskBudget Unlimited => new(int.MaxValue - Reserve);

    /// <summary>How many of the requested tasks may go ahead.</summary>
    public int Allows(long requested) => (int)Math.Clamp(requested <= SmallRequest ? free + Reserve : free, 0, requested);

    public void Spend(int tasks) => free -= tasks;
}
