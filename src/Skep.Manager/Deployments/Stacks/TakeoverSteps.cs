using Grpc.Core;
using Skep.Specs.Stacks;
using Skep.V1;

namespace Skep.Manager.Stacks;

/// <summary>
/// Numbers the steps of a deployment. A predecessor's stop comes just before the first service that needs it. Pure.
/// </summary>
internal sealed class TakeoverSteps
{
    private readonly Dictionary<int, int> _stepOfService = [];
    private readonly Dictionary<string, int> _stepOfPredecessor = new(StringComparer.Ordinal);
    private readonly Dictionary<int, List<VolumeTakeover>> _awaited = [];
    private readonly Dictionary<int, List<VolumeTakeover>> _stopped = [];

    /// <param name="graph">Gets an error for each takeover that is refused.</param>
    public TakeoverSteps(VolumeTakeovers takeovers, IReadOnlyList<ResolvedService> services, DependencyGraph graph, bool prunes)
    {
        int next = 0;
        foreach (int service in graph.Order)
        {
            (_awaited[service], _stopped[service]) = ([], []);
            string? conflict = VolumeTakeovers.WhyNotHandedOver(services[service], services) ?? takeovers.WhyDuplicate(services[service]);
            if (conflict is not null)
            {
                graph.Errors[service].Add("task.container.mounts", conflict, StatusCode.FailedPrecondition);
            }
            foreach (VolumeTakeover takeover in takeovers.Of(services[service]))
            {
                if (VolumeTakeovers.WhyRefused(takeover, prunes) is { } refusal)
                {
                    graph.Errors[service].Add("task.container.mounts", refusal, StatusCode.FailedPrecondition);
                    continue;
                }
                _awaited[service].Add(takeover);
                if (!_stepOfPredecessor.ContainsKey(takeover.Predecessor.Id))
                {
                    _stopped[service].Add(takeover);
                    _stepOfPredecessor[takeover.Predecessor.Id] = next++;
                }
            }
            _stepOfService[service] = next++;
        }
    }

    /// <param name="service">Its index in the stack.</param>
    public int StepOf(int service) => _stepOfService[service];

    /// <summary>The takeovers whose steps come just before that of a service.</summary>
    public IReadOnlyList<VolumeTakeover> StoppedBefore(int service) => _stopped[service];

    /// <summary>How many services wait for the stop of a predecessor.</summary>
    public int CountSuccessors(VolumeTakeover takeover) =>
        _awaited.Values.Count(awaited => awaited.Exists(other => other.Predecessor.Id == takeover.Predecessor.Id));

    /// <summary>The dependencies of a service on the steps that stop its predecessors.</summary>
    public IEnumerable<StoredDependency> StopsAwaitedBy(int service) => _awaited[service].Select(takeover => new StoredDependency
    {
        Step = (uint)_stepOfPredecessor[takeover.Predecessor.Id],
        Condition = StackDependency.Types.Condition.Completed,
    });
}
