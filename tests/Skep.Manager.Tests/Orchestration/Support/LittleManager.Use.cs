using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Microsoft.Extensions.Logging.Abstractions;
using Skep.Manager.Control;
using Skep.Manager.Drains;
using Skep.Manager.Orchestration;
using Skep.Manager.Scheduling;
using Skep.V1;

namespace Skep.Manager.Tests.Orchestration;

/// <summary>What a user does to the cluster, and what a user sees of it.</summary>
internal sealed partial class LittleManager
{
    public const string Web = "web";

    /// <summary>Whether specs are stored as release 0.2.0 stores them, without a record of admission.</summary>
    public bool AdmitsAsRelease { get; set; }

    /// <summary>Creates a service; three replicas that are restarted after 1 s by default.</summary>
    public void Create(Action<ServiceSpec>? change = null, string id = Web)
    {
        var spec = new ServiceSpec
        {
            Annotations = new() { Name = id },
            Task = new()
            {
                Container = new() { Image = "redis:1" },
                Restart = new() { Condition = RestartPolicy.Types.RestartCondition.Any, Delay = Seconds(1) },
            },
            Replicated = new() { Replicas = 3 },
        };
        change?.Invoke(spec);
        Write(tx => tx.Create(new Service { Id = id, Spec = spec, SpecVersion = SpecVersionOf(spec, null, Store.Version) }));
    }

    /// <summary>Updates a service as the control API does.</summary>
    public void Update(Action<ServiceSpec> change, string id = Web) => Write(tx =>
    {
        Service service = tx.Get<Service>(id)!.Clone();
        service.PreviousSpec = service.Spec.Clone();
        service.PreviousSpecVersion = service.SpecVersion;
        change(service.Spec);
        service.SpecVersion = SpecVersionOf(service.Spec, tx.Get<Service>(id), service.Meta.Version.Index);
        service.UpdateStatus = null;
        StartJobAgain(service);
        tx.Update(service);
    });

    /// <summary>Rolls a service back as the control API does when it is asked to.</summary>
    public void RollBack(string id = Web) => Write(tx =>
    {
        Service service = tx.Get<Service>(id)!.Clone();
        (service.Spec, service.PreviousSpec) = (service.PreviousSpec, service.Spec);
        (service.SpecVersion, service.PreviousSpecVersion) = (service.PreviousSpecVersion, service.SpecVersion);
        service.UpdateStatus = new()
        {
            State = UpdateStatus.Types.UpdateState.RollbackStarted,
            Message = "manually requested rollback",
            StartedAt = Timestamp.FromDateTimeOffset(Now),
        };
        StartJobAgain(service);
        tx.Update(service);
    });

    public void Remove(string id = Web) => Write(tx => tx.Remove<Service>(id));

    public void Change(string nodeId, Action<Node> change) => Write(tx =>
    {
        Node stored = tx.Get<Node>(nodeId)!;
        Node node = stored.Clone();
        change(node);
        tx.Update(node);
        StoredMoves.FollowAvailability(tx, stored, node, Now);
    });

    public void Set(string nodeId, NodeSpec.Types.Availability availability) => Change(nodeId, n => n.Spec.Availability = availability);

    public void Set(string nodeId, NodeStatus.Types.State state) => Change(nodeId, n => n.Status.State = state);

    /// <summary>Drains a node through the real service.</summary>
    public DrainNodeResponse Drain(string nodeId, double? deadlineSeconds = null) => Call(moves =>
        moves.DrainNode(new() { NodeId = nodeId, Deadline = deadlineSeconds is { } seconds ? Seconds(seconds) : null }, null!));

    /// <summary>Rebalances a service through the real service.</summary>
    public RebalanceServiceResponse Rebalance(string id = Web, bool dryRun = false) =>
        Call(moves => moves.RebalanceService(new() { ServiceId = id, DryRun = dryRun }, null!));

    public Service Service(string id = Web) => Store.Read(v => v.Get<Service>(id))!;

    /// <summary>Every task of a service, oldest first.</summary>
    public List<SwarmTask> Tasks(string id = Web) =>
        Store.Read(
            v => v.TasksByService(id)
                .OrderBy(static t => t.CreatedAt()).ThenBy(static t => t.Slot).ThenBy(static t => t.Id, StringComparer.Ordinal).ToList());

    /// <summary>The tasks wanted to run, by slot and node.</summary>
    public List<SwarmTask> Wanted(string id = Web) =>
        [.. Tasks(id).Where(static t => t.IsWanted()).OrderBy(static t => t.Slot).ThenBy(static t => t.NodeId, StringComparer.Ordinal)];

    public List<SwarmTask> Running(string id = Web) => [.. Wanted(id).Where(static t => t.Observed() == TaskState.Running)];

    public void RunUntilRunning(int count, string id = Web) =>
        RunUntil(() => Running(id).Count == count && Wanted(id).Count == count, $"{count} tasks of {id} run");

    /// <summary>An image, as the label of a version.</summary>
    public static Action<ServiceSpec> Image(string image) => s => s.Task.Container.Image = image;

    private Docker.Swarmkit.V1.Version SpecVersionOf(ServiceSpec spec, Service? stored, ulong index) =>
        AdmitsAsRelease ? new() { Index = index } : Store.Read(view => Admission.SpecVersionOf(view, spec, stored, index));

    private T Call<T>(Func<MovesService, Task<T>> call)
    {
        var fleet = new SharedFleet();
        fleet.Set(Store.Read(SchedulerCore.From).Fleet);
        Task<T> response = call(new(Store, fleet, Time, NullLogger<MovesService>.Instance));
        Wait(response);
        Settle();
        return response.GetAwaiter().GetResult();
    }

    private static void StartJobAgain(Service service)
    {
        if (service.Spec.ModeCase is ServiceSpec.ModeOneofCase.ReplicatedJob or ServiceSpec.ModeOneofCase.GlobalJob)
        {
            service.JobStatus = new() { JobIteration = new() { Index = NewTask.JobIterationOf(service) + 1 } };
        }
    }

    public static Duration Seconds(double seconds) => Duration.FromTimeSpan(TimeSpan.FromSeconds(seconds));
}
