using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Orchestration;
using Skep.Scheduling;

namespace Skep.Manager.Scheduling;

/// <summary>
/// The tasks that start only after their predecessor has stopped. Each is placed while its predecessor still runs, so that it can pull its
/// image meanwhile, and may use what that task holds. It cannot use what another slot's predecessor holds, which may stop later. Pure.
/// </summary>
internal sealed class Successors(Fleet fleet, Placer placer)
{
    private readonly Dictionary<string, (string Id, bool IsLimited)> _predecessors = new(StringComparer.Ordinal);

    /// <summary>The IDs of the successors, by that of their predecessor.</summary>
    public ILookup<string, string> ByPredecessor() => _predecessors.ToLookup(static p => p.Value.Id, static p => p.Key);

    /// <summary>Records a task's current state.</summary>
    public void Note(SwarmTask task)
    {
        if (!task.HasEnded() && Succession.InheritsFrom(task) is { } predecessor)
        {
            _predecessors[task.Id] = (predecessor, task.Spec?.Placement?.MaxReplicas > 0);
        }
        else
        {
            Forget(task.Id);
        }
    }

    /// <summary>Records a task's removal.</summary>
    public void Forget(string taskId) => _predecessors.Remove(taskId);

    /// <summary>
    /// Runs a round in which predecessors do not count when tasks are spread. Under a limit of replicas per node they do, or a successor
    /// could take the place of another slot's predecessor; <see cref="PlaceEach"/> places those.
    /// </summary>
    public T WhileRetired<T>(Func<T> round)
    {
        List<string> retired =
            [.. _predecessors.Values.Where(p => !p.IsLimited && fleet.SetActive(p.Id, false)).Select(static p => p.Id)];
        T result = round();
        retired.ForEach(id => fleet.SetActive(id, true));
        return result;
    }

    /// <summary>The id of the task whose resources a task may use, or null.</summary>
    public string? PredecessorOf(SwarmTask task) => _predecessors.GetValueOrDefault(task.Id).Id;

    /// <summary>Places tasks one by one, each as if its own predecessor had stopped, until one does not fit.</summary>
    /// <returns>How many were placed.</returns>
    public int PlaceEach(TaskRequirements requested, List<SwarmTask> tasks, DateTimeOffset now, List<Placed> placed) =>
        tasks.TakeWhile(task => fleet.Without(PredecessorOf(task) ?? "", _ => placer.Place(requested, [task], now, placed) == 1)).Count();

    /// <summary>Decides about a task as if its predecessor had stopped.</summary>
    public void WithoutPredecessor(SwarmTask task, Action decide) => fleet.Without(PredecessorOf(task) ?? "", _ =>
    {
        decide();
        return true;
    });

    /// <summary>Places the tasks left over from a round that fit once their predecessor has stopped.</summary>
    public void PlaceLeft(FairPlacement placement, DateTimeOffset now)
    {
        if (_predecessors.Count == 0)
        {
            return;
        }
        foreach ((TaskRequirements requested, List<SwarmTask> tasks, RoleShortage? shortage) in placement.Left)
        {
            // Unless only its share's limit held a task back, its predecessor's node is the only one that can have changed.
            bool mayFitElsewhere = shortage is not null;
            tasks.RemoveAll(task => PredecessorOf(task) is { } predecessor && fleet.Without(predecessor, number =>
            {
                if (number < 0 || fleet.Roles.Shortage(fleet.Roles.RoleOf(task.ServiceId), requested.Quantities) is not null)
                {
                    return false;
                }
                if (Feasibility.Fits(fleet.Networks.Tie(requested), fleet[number]))
                {
                    placement.Placed.Add(new(task, number, fleet.Place(task.Id, requested, number)));
                    return true;
                }
                return mayFitElsewhere = mayFitElsewhere && placer.Place(requested, [task], now, placement.Placed) == 1;
            }));
        }
        placement.Left.RemoveAll(static left => left.Tasks.Count == 0);
    }
}
