using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Manager.Orchestration;
using Skep.Manager.Scheduling;
using Skep.Manager.Tests.Control;
using Skep.Manager.Why;
using Skep.TestObjects;
using Skep.V1;

namespace Skep.Manager.Tests.Why;

/// <summary>Before a service is created or changed, its manager reports how many of its tasks would fit.</summary>
public sealed class WillFitTests : IDisposable
{
    private readonly ControlCluster _cluster = new();
    private readonly SharedFleet _fleet = new();
    private readonly WhyExplainer _why;

    public WillFitTests()
    {
        _why = new(_cluster.Store, new(), _fleet, _cluster.Time);
        _cluster.Change<Node>(ControlCluster.ManagerId, n => n.MergeFrom(A.Node(ControlCluster.ManagerId, 4 * A.GiB).With(m =>
        {
            m.Description.Hostname = "node-1";
            m.Role = n.Role;
        })));
        _cluster.Add(A.Node("n2", 7 * A.GiB).With(static n => n.Description.Hostname = "node-2"));
    }

    [Fact]
    public async Task Tasks_that_all_fit_need_no_reason()
    {
        WillFitResponse answer = await Ask(Spec(5, Memory(2)));
        Assert.Equal((5UL, 5UL, null), (answer.WantedTasks, answer.FittingTasks, answer.Reason));
    }

    [Theory]
    [InlineData("memory", 5, "each requires 2 GiB, and the closest match (node-2) has 1 GiB")]
    [InlineData("much memory", 0, "each requires 64 GiB, and the largest node (node-2) has 7 GiB")]
    [InlineData("memory of a whole node", 0, "each requires 7 GiB, and the largest node (node-2) has slightly less")]
    [InlineData("CPUs", 2, "each requires 3 CPUs, and the closest match (node-1) has 1 CPU")]
    [InlineData("constraint", 0, "no ready node meets node.labels.disk==ssd")]
    [InlineData("port", 2, "each requires host port 80/tcp, which is in use on every suitable node")]
    [InlineData("most per node", 6, "every suitable node has reached the maximum replicas per node (3)")]
    [InlineData("platform", 0, "the image is for linux/arm64, and no ready node matches this platform")]
    [InlineData("drained", 0, "no node accepts new tasks: 2 nodes drained (node-1, node-2)")]
    public async Task What_is_missing_is_told_in_one_sentence(string what, int fitting, string summary)
    {
        ServiceSpec spec = Spec(8, s =>
        {
            s.Task.Placement = new();
            switch (what)
            {
                case "memory":
                    Memory(2)(s);
                    break;
                case "much memory":
                    Memory(64)(s);
                    break;
                case "memory of a whole node":
                    s.Task.Resources = new() { Reservations = new() { MemoryBytes = (7 * A.GiB) + 1 } };
                    break;
                case "CPUs":
                    s.Task.Resources = new() { Reservations = new() { NanoCpus = 3_000_000_000 } };
                    break;
                case "constraint":
                    s.Task.Placement.Constraints.Add("node.labels.disk==ssd");
                    break;
                case "port":
                    s.Endpoint = new() { Ports = { HostPort() } };
                    break;
                case "most per node":
                    s.Task.Placement.MaxReplicas = 3;
                    break;
                case "platform":
                    s.Task.Placement.Platforms.Add(new Platform { Os = "linux", Architecture = "arm64" });
                    break;
            }
        });
        foreach (string id in what == "drained" ? [ControlCluster.ManagerId, "n2"] : Array.Empty<string>())
        {
            _cluster.Change<Node>(id, static n => n.Spec.Availability = NodeSpec.Types.Availability.Drain);
        }
        WillFitResponse answer = await Ask(spec);
        Assert.Equal((8UL, (ulong)fitting, summary), (answer.WantedTasks, answer.FittingTasks, answer.Reason?.Summary));
        Assert.NotEqual("", answer.Reason!.Mend);
    }

    [Fact]
    public async Task Running_tasks_keep_their_places_when_the_service_grows()
    {
        Service service = await Running(5, Memory(2));
        WillFitResponse answer = await Ask(Spec(6, Memory(2)), service);
        Assert.Equal((6UL, 5UL, 0UL), (answer.WantedTasks, answer.FittingTasks, answer.HeldTasks));
        Assert.Null((await Ask(Spec(4, Memory(2)), service)).Reason);
    }

    [Fact]
    public async Task Tasks_that_an_update_stops_first_give_their_places_back()
    {
        Service service = await Running(5, Memory(2));
        Assert.Null((await Ask(Spec(5, Memory(2), static s => s.Task.Container.Image = "redis:7"), service)).Reason);
        Assert.Null((await Ask(Spec(5, Memory(1)), service)).Reason);
    }

    [Fact]
    public async Task An_update_that_starts_first_needs_capacity_beside_the_running_tasks()
    {
        static void StartFirst(ServiceSpec s) => s.Update = new() { Parallelism = 1, Order = UpdateConfig.Types.UpdateOrder.StartFirst };

        Service service = await Running(5, Memory(2));
        WillFitResponse answer = await Ask(Spec(5, Memory(2), StartFirst, static s => s.Task.Container.Image = "redis:7"), service);
        Assert.Equal((5UL, 4UL, 5UL), (answer.WantedTasks, answer.FittingTasks, answer.HeldTasks));
        Assert.Null((await Ask(Spec(5, Memory(2), StartFirst), service)).Reason);
        Assert.Null((await Ask(Spec(5, Memory(1), StartFirst), service)).Reason);
    }

    [Theory]
    [InlineData(1, 4, 5)]
    [InlineData(2, 3, 5)]
    [InlineData(0, 0, 5)]
    public async Task An_update_waits_for_tasks_that_do_not_fit_and_leaves_the_others_as_they_are(uint parallelism, int fitting, int held)
    {
        Service service = await Running(5, Memory(2));
        WillFitResponse answer = await Ask(Spec(5, Memory(4), s => s.Update = new() { Parallelism = parallelism }), service);
        Assert.Equal((5UL, (ulong)fitting, (ulong)held), (answer.WantedTasks, answer.FittingTasks, answer.HeldTasks));
    }

    [Fact]
    public async Task A_global_service_wants_a_task_on_each_eligible_node()
    {
        _cluster.Add(A.Node("n3").With(static n => n.Spec.Availability = NodeSpec.Types.Availability.Drain));
        WillFitResponse answer = await Ask(Spec(0, static s => s.Global = new(), Memory(5)));
        Assert.Equal((2UL, 1UL), (answer.WantedTasks, answer.FittingTasks));
        Assert.Equal("each requires 5 GiB, and the largest node (node-1) has 4 GiB", answer.Reason.Summary);

        answer = await Ask(
            Spec(0, static s => s.Global = new(), static s => s.Task.Placement = new() { Constraints = { "node.labels.a==b" } }));
        Assert.Equal((0UL, "no ready node meets node.labels.a==b"), (answer.WantedTasks, answer.Reason.Summary));
    }

    [Theory]
    [InlineData(4, 4, 4)]
    [InlineData(0, 50, 5)]
    public async Task A_job_wants_as_many_tasks_as_may_run_concurrently(ulong concurrent, ulong wanted, ulong fitting)
    {
        WillFitResponse answer = await Ask(
            Spec(0, s => s.ReplicatedJob = new() { MaxConcurrent = concurrent, TotalCompletions = 50 }, Memory(2)));
        Assert.Equal((wanted, fitting), (answer.WantedTasks, answer.FittingTasks));
    }

    [Fact]
    public async Task Wrong_questions_are_refused()
    {
        await ControlCluster.Refused(
            StatusCode.FailedPrecondition,
            "the scheduler has not started on this manager yet: try again shortly",
            () => _why.WillFit(new() { Spec = Spec(1) }, null!));
        await ControlCluster.Refused(StatusCode.NotFound, "service nosuch not found", () => Ask(Spec(1), new() { Id = "nosuch" }));
        await ControlCluster.Refused(
            StatusCode.InvalidArgument, "Number of replicas must be at most 1000000, not 1000001", () => Ask(Spec(1_000_001)));
    }

    public void Dispose() => _cluster.Dispose();

    private static ServiceSpec Spec(ulong replicas, params Action<ServiceSpec>[] changes)
    {
        ServiceSpec spec = ControlCluster.ServiceSpec(replicas: replicas);
        Array.ForEach(changes, c => c(spec));
        return spec;
    }

    private static Action<ServiceSpec> Memory(int gib) =>
        s => s.Task.Resources = new() { Reservations = new() { MemoryBytes = gib * A.GiB } };

    private static PortConfig HostPort() =>
        new() { TargetPort = 80, PublishedPort = 80, PublishMode = PortConfig.Types.PublishMode.Host };

    private Task<WillFitResponse> Ask(ServiceSpec spec, Service? service = null)
    {
        _fleet.Set(_cluster.Store.Read(SchedulerCore.From).Fleet);
        return _why.WillFit(new() { Spec = spec, ServiceId = service?.Id ?? "" }, null!);
    }

    private async Task<Service> Running(ulong replicas, params Action<ServiceSpec>[] changes)
    {
        Service service = await _cluster.CreateService(Spec(replicas, changes));
        SchedulerCore core = _cluster.Store.Read(SchedulerCore.From);
        for (ulong slot = 1; slot <= replicas; slot++)
        {
            SwarmTask task = NewTask.Of(service, null, SlotKey.Numbered(slot), TaskState.Running, $"t{slot}", _cluster.Time.GetUtcNow());
            task.Status.State = TaskState.Pending;
            core.Note(new(Skep.Store.StoreChangeKind.Create, task, null), default);
        }
        foreach (Decision decision in core.Decide(default))
        {
            SwarmTask placed = decision.Apply(decision.Task, new());
            placed.Status.State = TaskState.Running;
            _cluster.Add(placed);
        }
        return service;
    }
}
