using Skep.Manager.Orchestration;
using Skep.Scheduling;

namespace Skep.Manager.Why;

/// <summary>
/// Simulates an update on copies of nodes, in its configured order. As in <see cref="Updater"/>, a new task that does not fit keeps
/// occupying one unit of parallelism, so the update can stall.
/// </summary>
/// <param name="trial">The places for new tasks.</param>
/// <param name="hasPlace">Whether an old task runs or will run.</param>
internal sealed class UpdateTrial(Trial trial, UpdateSettings settings, Func<PlannedTask, bool> hasPlace)
{
    private readonly List<Slot> _waiting = [];

    /// <summary>Places the added tasks, then updates the slots one after another.</summary>
    /// <param name="added">How many tasks are new and replace none.</param>
    /// <param name="replaced">The slots to update, in order.</param>
    /// <returns>How many new tasks do not fit, and how many old ones keep running because the update waits for those.</returns>
    public (long Without, long Held) Run(long added, IReadOnlyList<Slot> replaced)
    {
        added -= trial.Place(added);
        int begun = 0;
        do
        {
            for (; begun < replaced.Count && _waiting.Count < settings.Parallelism; begun++)
            {
                _waiting.Add(replaced[begun]);
            }
        }
        while (_waiting.RemoveAll(slot =>
        {
            bool isReplaced = TryReplace(slot);
            added -= trial.Place(added);
            return isReplaced;
        }) > 0);

        long held = replaced.Skip(begun).Count(s => s.Wanted.Any(hasPlace));
        long without = added + _waiting.Count + replaced.Count - begun - held;
        return (without, held + _waiting.Count(s => s.Wanted.Any(hasPlace)));
    }

    // With stop-first the new task may use what the old one holds. Either way the old one keeps running if the new one does not fit.
    private bool TryReplace(Slot slot)
    {
        if (settings.StartFirst && trial.Place(1) == 0)
        {
            return false;
        }
        Remove(slot);
        if (settings.StartFirst || trial.Place(1) == 1)
        {
            return true;
        }
        foreach (PlannedTask old in slot.Wanted.Where(Handover.HasStarted))
        {
            trial.PutBack(old.Task);
        }
        return false;
    }

    private void Remove(Slot slot)
    {
        foreach (PlannedTask old in slot.Wanted)
        {
            trial.Remove(old.Task);
        }
    }
}
