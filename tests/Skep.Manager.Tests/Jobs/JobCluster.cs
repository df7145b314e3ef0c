using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Skep.Manager.Control;
using Skep.Manager.Jobs;
using Skep.Manager.Orchestration;
using Skep.Manager.Tests.Orchestration;
using Skep.Manager.Tests.Stacks;
using Skep.Specs.Validation;
using Skep.V1;

namespace Skep.Manager.Tests.Jobs;

/// <summary>One job, changed through the real admission. The clock starts at 04:00:00 UTC.</summary>
internal sealed class JobCluster
{
    private readonly StackCluster _cluster;
    private string _id = "";

    public JobCluster(int seed = 1)
    {
        _cluster = new(seed);
        ChangeLeader();
    }

    public LittleManager Manager => _cluster.Manager;

    public IReadOnlyList<string> Warnings => _cluster.Warnings;

    public Service Service => Manager.Service(_id);

    public List<SwarmTask> Tasks => Manager.Tasks(_id);

    public JobSchedule State => Manager.Store.Read(view => JobSchedules.Stored.Find(view, _id))!;

    public ServiceExplanation Why => _cluster.Why.WhyService(new() { Service = _id }, StackCluster.Call).GetAwaiter().GetResult().Service;

    public ClusterStatusResponse Status => _cluster.Why.ClusterStatus(new(), StackCluster.Call).GetAwaiter().GetResult();

    public void ChangeLeader()
    {
        _cluster.ChangeLeader();
        Manager.Start(new RunLogger(Manager.Store, _cluster.Log));
    }

    public void Create(string schedule, Action<ServiceSpec>? change = null)
    {
        var spec = new ServiceSpec
        {
            Annotations = new() { Name = "report", Labels = { ["skep.schedule"] = schedule } },
            Task = new() { Container = new() { Image = "job:1" } },
            ReplicatedJob = new() { MaxConcurrent = 1, TotalCompletions = 1 },
        };
        change?.Invoke(spec);
        Admit(spec, admission => _id = admission.CreateService(spec)?.Id ?? "");
    }

    public void Update(Action<ServiceSpec> change, UpdateServiceRequest.Types.Rollback rollback = default)
    {
        var request = new UpdateServiceRequest
        {
            ServiceId = _id,
            ServiceVersion = Service.Meta.Version,
            Spec = Service.Spec.Clone(),
            Rollback = rollback,
        };
        change(request.Spec);
        Admit(request.Spec, admission => admission.UpdateService(request));
    }

    /// <summary>Changes the stored service without admission.</summary>
    public void Overwrite(Action<Service> change)
    {
        Service service = Service.Clone();
        change(service);
        Manager.Write(tx => tx.Update(service));
    }

    public void RunNow(bool replace = false)
    {
        new JobsService(Manager.Store, Manager.Time).Run(new() { ServiceId = _id, Replace = replace }, null!).GetAwaiter().GetResult();
        Manager.Settle();
    }

    /// <summary>Steps the clock, and then lets a short run finish.</summary>
    public void Step(TimeSpan by)
    {
        Manager.Time.AdjustTime(Manager.Now + by);
        Manager.Run(3);
    }

    private void Admit(ServiceSpec spec, Action<Admission> write)
    {
        SpecErrors errors = ServiceRules.Check(spec);
        Manager.Write(tx => write(new(tx, errors, Manager.Now.ToTimestamp())));
        errors.ThrowFirst();
    }
}
