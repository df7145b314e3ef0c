using Skep.Raft;
using Skep.Store.Durability;
using Skep.Store.Members;

namespace Skep.Store.Groups;

/// <summary>How a service wants its consensus group to be opened.</summary>
/// <param name="Name">What messages, metrics and labels call the group.</param>
/// <param name="Options">Its number and limits; <see cref="ServiceGroups"/> chooses the initial members.</param>
/// <param name="Machine">What the members agree on.</param>
public sealed record ServiceGroupPlan(string Name, ReplicaGroupOptions Options, IStateMachine Machine);

/// <summary>A service's consensus group on this manager.</summary>
/// <param name="Name">What messages, metrics and labels call the group.</param>
/// <param name="Group">The group, which is closed with the log.</param>
public sealed record ServiceGroup(string Name, ReplicaGroup Group, GroupMembers Members);

/// <summary>
/// The services' consensus groups that this manager takes part in. They are in the same log as the managers' own group, and the managers
/// are their members.
/// </summary>
/// <param name="store">The managers' own group.</param>
public sealed class ServiceGroups(RaftHost host, DurableStore store, TimeProvider time)
{
    private readonly GroupBeginning _beginning = new(host, store, time);
    private readonly Lock _gate = new();
    private volatile ServiceGroup[] _open = [];

    /// <summary>The groups that are open, in the order in which they were opened.</summary>
    public IReadOnlyList<ServiceGroup> Open => _open;

    /// <summary>
    /// Whether a group has begun, so that <see cref="OpenAsync"/> does not wait for managers that run an earlier build.
    /// </summary>
    public bool HasBegun(ulong groupId) => _beginning.IsOver(groupId);

    /// <summary>
    /// Opens a group, once it has begun. Every group in the log must be open before the data key can be changed, so a manager also opens
    /// the groups of services that it does not offer to clients.
    /// </summary>
    /// <exception cref="RaftLogException">The log cannot be read or written.</exception>
    public async Task<ServiceGroup> OpenAsync(ServiceGroupPlan plan, CancellationToken ct)
    {
        await _beginning.WaitAsync(plan.Options.GroupId, ct);
        ReplicaGroup group = await host.OpenGroupAsync(
            plan.Options with { BootstrapMembers = _beginning.BootstrapMembers(plan.Options.GroupId) }, plan.Machine, ct);
        var opened = new ServiceGroup(plan.Name, group, new GroupMembers(group, host));
        lock (_gate)
        {
            _open = [.. _open, opened];
        }
        return opened;
    }
}
