using Docker.Swarmkit.V1;
using Skep.Bench.Shared;

namespace Skep.Bench.Fleet;

/// <summary>The managers that a fleet joins: Skep's or Docker Swarm's.</summary>
/// <param name="Control">The control API of one of them.</param>
/// <param name="Addresses">The addresses that agents connect to.</param>
/// <param name="Pids">The currently running processes.</param>
internal sealed record Target(Control.ControlClient Control, IReadOnlyList<string> Addresses, IEnumerable<int> Pids)
{
    public static Target Of(LocalCluster group) =>
        new(group.ControlOf(0), [.. Enumerable.Range(0, group.Count).Select(group.AddressOf)], group.Pids);
}
