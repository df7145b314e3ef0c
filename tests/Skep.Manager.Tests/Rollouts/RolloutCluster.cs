using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Skep.Api;
using Skep.Manager.Autoscaling;
using Skep.Manager.Control;
using Skep.Manager.Incidents;
using Skep.Manager.Rollouts;
using Skep.Manager.Routing.Routers;
using Skep.Manager.Tests.Orchestration;
using Skep.Manager.Tests.Stacks;
using Skep.Manager.Why;
using Skep.Specs.Validation;
using Skep.V1;

namespace Skep.Manager.Tests.Rollouts;

/// <summary>The service "web" with the real admission, orchestrator, canary supervisor, autoscaler and recorder of incidents.</summary>
internal sealed class RolloutCluster
{
    private Func<CancellationToken, Task> _scale = null!;
    private IncidentRecorder _recorder = null!;
    private RouteOutageRecorder _outages = null!;
    private int _seconds;

    public RolloutCluster(Action<ServiceSpec>? change = null, int seed = 1)
    {
        Stacks = new(seed);
        ChangeLeader();
        var spec = new ServiceSpec
        {
            Annotations = new() { Name = "web" },
            Task = new() { Container = new() { Image = "v1" } },
            Replicated = new() { Replicas = 3 },
        };
        change?.Invoke(spec);
        Id = Admit(spec, "ann", admission => admission.CreateService(spec)).Id;
        Run(10);
    }

    public StackCluster Stacks { get; }

    public LittleManager Manager => Stacks.Manager;

    public string Id { get; }

    public Service Service => Manager.Service(Id);

    public ulong Replicas => Service.Spec.Replicated.Replicas;

    public Autoscaler Autoscaler { get; private set; } = null!;

    public ServiceTraffic Traffic { get; set; } = new(IsComplete: true);

    public Func<SwarmTask, double> Cores { get; set; } = static _ => double.NaN;

    public long? Lag { get; set; }

    /// <summary>The images of the running tasks, by slot.</summary>
    public string Images => string.Join(' ', Manager.Running(Id).OrderBy(static t => t.Slot).Select(static t => t.Spec.Container.Image));

    public string[] TaskIds => [.. Manager.Running(Id).Select(static t => t.Id)];

    public IList<Revision> Revisions => Rollouts.ListRevisions(new() { ServiceId = Id }, StackCluster.Call).Result.Revisions;

    public List<Incident> Incidents => [.. new StoredIncidents(Stacks.Store).All().Select(s => s.Incident).OrderBy(i => i.StartedAt)];

    public ServiceExplanation Why => Stacks.Why.WhyService(new() { Service = Id }, StackCluster.Call).Result.Service;

    public ClusterStatusResponse Status => Stacks.Why.ClusterStatus(new(), StackCluster.Call).Result;

    public IList<Fix> Fixes => Stacks.Why.Fixes(new() { ServiceId = Id }, StackCluster.Call).Result.Fixes;

    private RolloutsService Rollouts => new(Stacks.Store, Stacks.Why, Manager.Time);

    public static Action<ServiceSpec> Label(string name, string value) => spec => spec.Annotations.Labels[name] = value;

    public void ChangeLeader()
    {
        Stacks.ChangeLeader();
        Autoscaler = new(
            Stacks.Store, new(task => Cores(task), _ => Traffic, _ => Lag is { } lag ? (lag, true) : null), Manager.Time, Stacks.Log);
        _scale = Autoscaler.Begin();
        _outages = new(Stacks.Store, Stacks.Routes.UnreachablePorts, _ => Traffic, Manager.Time, Stacks.Log);
        _recorder = new(new StoredIncidents(Stacks.Store), Stacks.Why.Problems.FindAll, Manager.Time, Stacks.Log);
    }

    public void Run(int seconds)
    {
        for (int end = _seconds + seconds; _seconds < end; _seconds++)
        {
            Manager.Run(1);
            _outages.StepAsync(default).Wait();
            new CanarySupervisor(Stacks.Store, _ => Traffic, Manager.Time, Stacks.Log).StepAsync(default).Wait();
            _recorder.StepAsync(default).Wait();
            if (_seconds % UsageLimits.PeriodSeconds == 0)
            {
                _scale(default).Wait();
            }
        }
    }

    public void Update(Action<ServiceSpec> change, int seconds = 30, string author = "ann")
    {
        ServiceSpec spec = Service.Spec.Clone();
        change(spec);
        Send(new() { ServiceId = Id, ServiceVersion = Service.Meta.Version, Spec = spec }, seconds, author);
    }

    public void RollBack(int seconds = 30) => Send(FixRequests.RollBack(Service, "").UpdateService, seconds);

    public void Restore(ulong revision) =>
        Send(Rollouts.PlanRollback(new() { ServiceId = Id, Revision = revision }, StackCluster.Call).Result.UpdateService);

    public void Send(UpdateServiceRequest request, int seconds = 30, string author = "ann")
    {
        Admit(request.Spec, author, admission => admission.UpdateService(request));
        Run(seconds);
    }

    public void Promote(bool force = false, ulong revision = 0) =>
        Rollouts.Promote(new() { ServiceId = Id, Force = force, Revision = revision }, StackCluster.Call).GetAwaiter().GetResult();

    public void Kill(SwarmTask task) => Manager.Write(tx =>
    {
        SwarmTask failed = tx.Get<SwarmTask>(task.Id)!.Clone();
        failed.Status = new() { State = TaskState.Failed, Timestamp = Manager.Now.ToTimestamp(), Container = new() { ExitCode = 137 } };
        tx.Update(failed);
    });

    private Service Admit(ServiceSpec spec, string author, Func<Admission, Service?> admit)
    {
        SpecErrors errors = ServiceRules.Check(spec);
        Service? admitted = null;
        Manager.Write(tx => admitted = admit(new(tx, errors, Manager.Now.ToTimestamp()) { Author = new(author) }));
        errors.ThrowFirst();
        return admitted!;
    }
}
