using Docker.Swarmkit.V1;
using Google.Protobuf.Collections;
using Skep.Api;
using Skep.Manager.Shares;
using Skep.Mesos;
using Skep.Mesos.Operators;
using Skep.Offers.Holdings;
using Skep.Offers.Tasks;
using Skep.Scheduling;
using Skep.V1;
using Availability = Docker.Swarmkit.V1.NodeSpec.Types.Availability;
using Kind = Skep.Mesos.Operators.OperatorCall.Types.Type;

namespace Skep.Offers.Core;

/// <summary>Handles the operator API calls that change state.</summary>
internal sealed class OperatorChanges(Books books, Subscriptions subscriptions, TaskKeeper tasks, Reservations reservations)
{
    public static bool Has(Kind call) => call is Kind.UpdateWeights or Kind.UpdateQuota or Kind.ReserveResources or Kind.UnreserveResources
        or Kind.Teardown or Kind.DrainAgent or Kind.DeactivateAgent or Kind.ReactivateAgent or Kind.MarkAgentGone;

    /// <returns>The HTTP status.</returns>
    /// <exception cref="CallRefusedException">The call is wrong, or cannot be carried out.</exception>
    /// <exception cref="FormatException">Its resources are wrong.</exception>
    public int Apply(OperatorCall call, Caller caller)
    {
        books.Logger.OperatorCalls(caller.Name, call.Type);
        switch (call)
        {
            case { Type: Kind.UpdateWeights, UpdateWeights: { } weights }:
                SetRoles([.. weights.WeightInfos.Select(w => new RoleSetting(SettingOf(w.Role)) { Weight = w.Weight })]);
                return 200;
            case { Type: Kind.UpdateQuota, UpdateQuota: { } quota }:
                SetRoles([.. quota.QuotaConfigs.Select(config => WithQuota(config, quota.Force))]);
                return 200;
            case { Type: Kind.ReserveResources, ReserveResources: { } wanted }:
                return Accepted(reservations.Reserve(NodeOf(wanted.AgentId), Reservations.Read(wanted.Resources)));
            case { Type: Kind.UnreserveResources, UnreserveResources: { } unwanted }:
                return Accepted(reservations.Unreserve(NodeOf(unwanted.AgentId), Reservations.Read(unwanted.Resources)));
            case { Type: Kind.Teardown, Teardown.FrameworkId.Value: var id }:
                subscriptions.Remove(
                    books.Frameworks.GetValueOrDefault(id) is { IsRemoved: false } framework
                        ? framework
                        : throw new CallRefusedException(400, $"there is no framework '{UserText.Short(id)}'"),
                    $"{caller.Name} tore it down");
                return 200;
            case { Type: Kind.DeactivateAgent, DeactivateAgent: { } paused }:
                return Set(paused.AgentId, NodeOf(paused.AgentId).Facts.IsDrained ? Availability.Drain : Availability.Pause);
            case { Type: Kind.ReactivateAgent, ReactivateAgent: { } active }:
                return Set(active.AgentId, Availability.Active);
            case { Type: Kind.DrainAgent, DrainAgent: { } drained }:
                return Set(drained.AgentId, Availability.Drain);
            case { Type: Kind.MarkAgentGone, MarkAgentGone: { } gone }:
                NodeOf(gone.AgentId).Tasks.ToList().ForEach(task => tasks.End(task, Ending.GoneByOperator));
                return Set(gone.AgentId, Availability.Drain);
            default:
                throw new CallRefusedException(400, "the field for this `type` is missing");
        }
    }

    private static int Accepted(string? conflict) => conflict is null ? 202 : throw new CallRefusedException(409, conflict);

    private static (long? NanoCpus, long? MemoryBytes) Amounts(MapField<string, Scalar> quota)
    {
        return quota.Keys.FirstOrDefault(static name => name is not (ResourceMessages.Cpus or ResourceMessages.Memory)) is { } other
            ? throw new CallRefusedException(400, $"unsupported quota resource '{UserText.Short(other)}': expected cpus or mem")
            : (Of(ResourceMessages.Cpus), Of(ResourceMessages.Memory));

        long? Of(string name) => quota.TryGetValue(name, out Scalar? scalar) ? ResourceMessages.Amount(name, scalar.Value) : null;
    }

    private NodeBook NodeOf(MesosId id) =>
        books.Nodes.GetValueOrDefault(id.Value) ?? throw new CallRefusedException(400, $"there is no agent '{UserText.Short(id.Value)}'");

    private RoleSetting SettingOf(string role) => books.Roles.GetValueOrDefault(role) ?? StoredShares.Default(role);

    private RoleSetting WithQuota(QuotaConfig config, bool force)
    {
        (long? cpus, long? memory) = Amounts(config.Limits);
        (long? keptCpus, long? keptMemory) = Amounts(config.Guarantees);
        Quantities used = books.Fleet.Use(fleet => fleet.Roles.UsedBy(config.Role));
        return !force && (used.NanoCpus > cpus || used.MemoryBytes > memory)
            ? throw new CallRefusedException(400, $"the role '{UserText.Short(config.Role)}' uses more than this limit: set `force`")
            : new(SettingOf(config.Role))
            {
                LimitNanoCpus = cpus,
                LimitMemoryBytes = memory,
                KeepNanoCpus = keptCpus ?? 0,
                KeepMemoryBytes = keptMemory ?? 0,
            };
    }

    private void SetRoles(List<RoleSetting> settings)
    {
        if (settings.Count > StoredShares.MaxRoles)
        {
            throw new CallRefusedException(400, $"a call may list at most {StoredShares.MaxRoles} roles");
        }
        int count = books.Roles.Keys.Union(settings.Select(static s => s.Name)).Count();
        if (settings.Select(s => StoredShares.Fault(s, count)).OfType<string>().FirstOrDefault() is { } fault)
        {
            throw new CallRefusedException(400, fault);
        }
        foreach (RoleSetting setting in settings)
        {
            // The next call may come before the commit does.
            books.Roles[setting.Name] = setting;
            if (setting.Equals(StoredShares.Default(setting.Name)))
            {
                books.Roles.Remove(setting.Name);
            }
            books.Writes.Add(2_048, tx => StoredShares.Put(tx, setting));
        }
    }

    private int Set(MesosId agent, Availability availability)
    {
        books.Writes.Add(NodeOf(agent).Facts.Node.CalculateSize(), tx =>
        {
            if (tx.Get<Node>(agent.Value)?.Clone() is { } node)
            {
                (node.Spec ??= new()).Availability = availability;
                tx.Update(node);
            }
        });
        return 200;
    }
}
