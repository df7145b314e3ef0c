using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Skep.Api;
using Skep.Mesos;
using Skep.Mesos.Scheduler;
using Skep.Offers.Allocation;
using Skep.Offers.Holdings;
using Skep.Offers.Launching;
using Skep.Offers.Tasks;
using Skep.Scheduling;
using Skep.Specs;
using Skep.Specs.Labels;

namespace Skep.Offers.Core;

/// <summary>Handles ACCEPT and DECLINE.</summary>
internal sealed class OfferCalls(Books books, TaskKeeper tasks, Reservations reservations)
{
    /// <summary>The limit on a framework's running or unacknowledged tasks.</summary>
    public const int MaxTasks = 100_000;

    private const double UsualRefuseSeconds = 5;
    private const double MaxRefuseSeconds = 365 * 24 * 3600;

    public void Decline(Framework framework, Decline call)
    {
        foreach (IGrouping<(Client, Agent), OpenOffer> offers in Close(framework, call.OfferIds).GroupBy(static o => (o.Client, o.Agent)))
        {
            Allocator.RecordResponse(
                offers.Key.Item1, offers.Key.Item2, Sum(offers), RefuseMs(call.Filters), hasLaunched: false, books.NowMs);
        }
    }

    public void Accept(Framework framework, Accept call, Caller caller)
    {
        List<OpenOffer> offers = Close(framework, call.OfferIds);
        string? fault = call.OfferIds.Count == 0 ? "the call has no offer ids"
            : offers.Count < call.OfferIds.Count ? "an offer is listed twice, belongs to another framework, or is no longer valid"
            : offers.Exists(o => o.Client != offers[0].Client || o.Agent != offers[0].Agent) ? "the offers span several agents or roles"
            : null;
        if (fault is not null)
        {
            Drop(framework, call, fault);
            return;
        }
        var launcher = new Launcher(
            framework.Info, caller.Person, caller.MayReachHost, books.Options.AllowsRoot, books.HostNetwork, books.Store);
        var accepted = new Accepted(framework, offers[0].Client, books.Nodes[offers[0].Agent.Id], launcher) { Left = Sum(offers) };
        foreach (Operation operation in call.Operations)
        {
            Apply(accepted, operation);
        }
        Allocator.RecordResponse(
            accepted.Client, accepted.Node.Agent, accepted.Left, RefuseMs(call.Filters), accepted.HasLaunched, books.NowMs);
    }

    private static Bundle Sum(IEnumerable<OpenOffer> offers) => offers.Aggregate(Bundle.Empty, static (sum, o) => sum + o.Resources);

    private static long RefuseMs(Filters? filters) =>
        (long)(1000 * (filters?.RefuseSeconds is >= 0 and double seconds ? Math.Min(seconds, MaxRefuseSeconds) : UsualRefuseSeconds));

    public static IEnumerable<TaskInfo> TasksOf(Operation operation) => operation.Type switch
    {
        Operation.Types.Type.Launch => operation.Launch?.TaskInfos ?? [],
        Operation.Types.Type.LaunchGroup => operation.LaunchGroup?.TaskGroup.Tasks ?? [],
        _ => [],
    };

    // An id may be reused once its terminal update is sent: the acknowledgement may arrive on another connection.
    private static bool IsActive(Framework framework, TaskInfo task) =>
        framework.Tasks.TryGetValue(task.TaskId.Value, out LiveTask? known) && known.Unacknowledged?.State.IsEnd() != true;

    private List<OpenOffer> Close(Framework framework, IEnumerable<MesosId> ids)
    {
        var closed = new List<OpenOffer>();
        foreach (MesosId id in ids)
        {
            if (books.Allocator.Find(id.Value) is { } offer && offer.Client.FrameworkId == framework.Id)
            {
                books.Allocator.Close(offer);
                closed.Add(offer);
            }
        }
        books.NeedsRound = true;
        return closed;
    }

    private void Drop(Framework framework, Accept call, string why)
    {
        foreach (TaskInfo task in call.Operations.SelectMany(TasksOf))
        {
            if (framework.Tasks.ContainsKey(task.TaskId.Value))
            {
                // The framework repeats a call whose response it lost. If the task were reported as lost, it would launch a second one.
                Updates.Reconcile(framework, [new() { TaskId = task.TaskId }]);
            }
            else
            {
                Refuse(framework, task, new(why, StatusReason.ReasonInvalidOffers, RunState.TaskDropped));
            }
        }
    }

    private void Apply(Accepted accepted, Operation operation)
    {
        string? fault = operation.Type switch
        {
            Operation.Types.Type.Launch or Operation.Types.Type.LaunchGroup => null,
            Operation.Types.Type.Reserve => ChangeReservation(accepted, operation.Reserve, reserves: true),
            Operation.Types.Type.Unreserve => ChangeReservation(accepted, operation.Unreserve, reserves: false),
            _ => "Skep supports only the operations LAUNCH, RESERVE and UNRESERVE",
        };
        if (fault is not null && !accepted.HasDropped)
        {
            // Mesos has no event for this either; the next offer shows what was done.
            accepted.HasDropped = true;
            books.Logger.OperationDropped(operation.Type, accepted.Framework.Id, fault);
        }
        foreach (TaskInfo task in TasksOf(operation))
        {
            try
            {
                Launch(accepted, operation.Type == Operation.Types.Type.Launch ? task : throw new LaunchRefusedException(
                    "Skep does not run task groups, which need an executor: use LAUNCH", StatusReason.ReasonTaskGroupInvalid));
            }
            catch (Exception e) when (e is LaunchRefusedException or FormatException)
            {
                Refuse(accepted.Framework, task, e as LaunchRefusedException ?? new(e.Message));
            }
        }
    }

    private string? ChangeReservation(Accepted accepted, AgentResources? named, bool reserves)
    {
        Bundle reserved;
        try
        {
            reserved = Reservations.Read(named?.Resources ?? []);
        }
        catch (FormatException e)
        {
            return e.Message;
        }
        (Bundle from, Bundle to) = reserves ? (new Bundle(reserved.Whole), reserved) : (reserved, new Bundle(reserved.Whole));
        string? fault = reserved.Reserved.Any(r => r.Key.Role != accepted.Client.Role) ? $"expected the role {accepted.Client.Role}"
            : !accepted.Left.Contains(from) ? $"it needs {from}, and the offer has {accepted.Left} left"
            : reserves ? reservations.Reserve(accepted.Node, reserved)
            : reservations.Unreserve(accepted.Node, reserved);
        if (fault is null)
        {
            accepted.Left = accepted.Left - from + to;
        }
        return fault;
    }

    private void Launch(Accepted accepted, TaskInfo info)
    {
        (Framework framework, Client client, NodeBook node, Launcher launcher) = accepted;
        Bundle resources = TaskRules.Check(info, node.Agent.Id, client.Role);
        string? fault = IsActive(framework, info) ? "the framework has a task with this id: an id can be reused after its terminal update"
            : !accepted.Left.Contains(resources) ? $"it uses more resources ({resources}) than available ({accepted.Left})"
            : framework.Tasks.Count >= MaxTasks ? $"the framework has {MaxTasks} running or unacknowledged tasks"
            : null;
        SwarmTask task = fault is null ? TaskSpecs.Translate(info, resources, launcher) : throw new LaunchRefusedException(fault);
        (task.Id, task.NodeId, task.Slot) = (Ids.New(books.Random), node.Agent.Id, framework.LastSlot + 1);
        task.DesiredState = TaskState.Running;

        // The allocator assigns a task that needs addresses.
        TaskState first = task.Networks.Any(static n => OverlayNetworks.Is(n.Network)) ? TaskState.New : TaskState.Assigned;
        task.Status = new() { State = first, Message = "launched by its framework", Timestamp = books.Now.ToTimestamp() };
        if (resources.Unreserved.Quantities.Gpus is > 0 and long gpus)
        {
            task.Spec.Resources.Reservations.Generic.Add(
                new GenericResource { DiscreteResourceSpec = new() { Kind = node.Facts.GpuKind ?? "gpu", Value = gpus } });
        }
        var record = TaskRecord.New(task, info, resources, framework.Info, client.Role);
        if (books.Fleet.Use(fleet => Claim(record, node, fleet)) is { } refusal)
        {
            throw refusal;
        }
        books.Writes.Add(task.CalculateSize(), tx => tx.Create(task));
        tasks.Add(new LiveTask(framework, record));
        (accepted.Left, accepted.HasLaunched) = (accepted.Left - resources, true);
        books.LaunchedTasks++;
    }

    // An offer does not hold off the scheduler, so a service may have taken its resources a moment ago. From the claim on, none can.
    private LaunchRefusedException? Claim(TaskRecord task, NodeBook node, Fleet fleet)
    {
        if (node.Count(fleet, books.IngressPorts) is not { } state || !node.Agent.Free.Contains(task.Resources)
            || !fleet.Roles.CapacityFor(task.Role).Contains(task.Resources.Unreserved.Quantities))
        {
            return new(
                "the offer was rescinded: its resources are no longer free", StatusReason.ReasonInvalidOffers, RunState.TaskDropped);
        }
        if (FrameworkTasks.CheckOf(task.Stored) is not null && !state.Node.Supports(Feature.FrameworkHealthChecks))
        {
            return new($"{node.Facts.Hostname} runs only health checks of the type COMMAND: HTTP and TCP need a node of Skep 0.3 or later");
        }
        TaskRequirements asked = fleet.Networks.Tie(TaskRequirements.Of(task.Stored));
        if (Feasibility.FirstFailure(asked, state, FeasibilityFilters.NodeOnly) is not FeasibilityFilters.None and var failure)
        {
            return new(
                $"{node.Facts.Hostname} cannot run it: {NoSuitableNode.Of(failure)}. " + (failure == FeasibilityFilters.HostOptions
                    ? $"Start its swarmd with {AllowedHostAccess.Flag} {AllowedHostAccess.Format(SkepLabels.Of(task.Stored).HostAccess)}"
                    : "The attributes skep.containers and skep.processes of an offer show what its node can run"),
                StatusReason.ReasonContainerLaunchFailed,
                RunState.TaskFailed);
        }
        task.Stored.AssignedGenericResources.Add(state.ChooseGeneric(asked));
        books.Fleet.Claim(task.Stored);
        return null;
    }

    private void Refuse(Framework framework, TaskInfo task, LaunchRefusedException why) =>
        framework.Send(books.OwnUpdate(task.TaskId, task.AgentId, why.State.As(framework.Info), why.Reason, why.Message));

    // One ACCEPT while its operations are carried out.
    private sealed record Accepted(Framework Framework, Client Client, NodeBook Node, Launcher Launcher)
    {
        public required Bundle Left { get; set; }

        public bool HasLaunched { get; set; }

        public bool HasDropped { get; set; }
    }
}
