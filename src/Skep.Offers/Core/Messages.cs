using Google.Protobuf.WellKnownTypes;
using Skep.Mesos;
using Skep.Mesos.Operators;
using Skep.Offers.Allocation;
using Skep.Offers.Holdings;
using Skep.Offers.Tasks;

namespace Skep.Offers.Core;

/// <summary>Makes the messages that both events and responses have.</summary>
internal static class Messages
{
    /// <summary>The release of Mesos whose API this is. Clients split it into three integers.</summary>
    public const string MesosVersion = "1.11.0";

    /// <summary>Mesos has 15 s, but npm's mesos-framework gives up after 10 s of silence.</summary>
    public static readonly TimeSpan HeartbeatInterval = TimeSpan.FromSeconds(5);

    public static NanoTime? TimeOf(Timestamp? time) =>
        time is null ? null : new() { Nanoseconds = (time.Seconds * 1_000_000_000) + time.Nanos };

    public static Offer OfferOf(OpenOffer offer, NodeFacts node, FrameworkInfo framework)
    {
        string? role = framework.Has(Capability.MultiRole) ? offer.Client.Role : null;
        return new()
        {
            Id = MesosId.Of(offer.Id),
            FrameworkId = framework.Id,
            AgentId = MesosId.Of(offer.Agent.Id),
            Hostname = node.Hostname,
            Resources = { ResourceMessages.Write(offer.Resources, framework.Has(Capability.ReservationRefinement), role) },
            Attributes = { node.Attributes },
            Url = node.Url,
            AllocationInfo = role is null ? null : new() { Role = role },
        };
    }

    public static TaskEntry EntryOf(TaskRecord task, string address)
    {
        RunState state = TaskStatuses.StateOf(task);
        return new()
        {
            Name = task.Info.Name,
            TaskId = task.Info.TaskId,
            FrameworkId = MesosId.Of(task.FrameworkId),
            AgentId = task.Info.AgentId,
            State = state,
            Resources = { ResourceMessages.Write(task.Resources, allocatedTo: task.Role) },
            Statuses = { state == RunState.TaskStaging ? [] : (StatusUpdate[])[TaskStatuses.Describe(task, state, address)] },
            Labels = task.Info.Labels,
            Discovery = task.Info.Discovery,
            Container = task.Info.Container,
        };
    }
}
