using Skep.Api;
using Skep.Manager.StackBackups;
using Skep.Manager.Tests.Stacks;
using Skep.Manager.Tests.Volumes;
using Skep.Manager.VolumeOperations;
using Skep.Specs.Labels;
using Skep.V1;

namespace Skep.Manager.Tests.StackBackups;

/// <summary>Adds the real backups and restores of stacks, with a simulated repository.</summary>
public abstract class StackWithBackups : CheckedCluster
{
    protected StackWithBackups()
    {
        Offsite = new(Cluster.Time);
        Cluster.Write(static tx => StoredRepositories.Put(tx, new() { Name = "offsite", Repository = Repository }));
        WaitForPoolWith(OwnThread);
        OnLeaderChange += StartBackups;
        StartBackups();
    }

    protected StackBackupsService Backups { get; private set; } = null!;

    protected IEnumerable<BackupSnapshot> Manifests => Offsite.List($"{Repository.Location}/_stack.shop");

    private protected TestThread OwnThread { get; } = new() { MaxWait = TimeSpan.FromSeconds(30) };

    private protected SimulatedRepository Offsite { get; }

    protected T Await<T>(Task<T> call)
    {
        while (!call.IsCompleted)
        {
            OwnThread.Serve();
        }
        return call.GetAwaiter().GetResult();
    }

    /// <summary>Deploys a replicated database with one member on each node.</summary>
    protected void DeployMembers()
    {
        foreach (string node in Nodes)
        {
            Cluster.Change(node, static n => n.Description.Engine.Labels[LabelLevel.EngineLabel] = $"{SkepLabels.Level}");
        }
        StackService members = StormStack.WithVolume("db", "db:1", replicas: 3).With(static spec =>
        {
            spec.Annotations.Labels[SkepLabels.Replicated.Name] = "true";
            spec.Task.Container.Mounts[0].Source = "data-{{.Task.Slot}}";
            spec.Task.Placement = new() { MaxReplicas = 1 };
        });
        Assert.Equal(Deployment.Types.State.Succeeded, Deploy(members).State);
        Run(2);
    }

    protected VolumeOperation BackUpStack() => Await(Backups.Backup(new() { Stack = Shop.Name }, StackCluster.Call));

    protected VolumeOperation RestoreStack() => RequestRestore().Operation;

    protected RestoreStackResponse RequestRestore(string nodeId = "")
    {
        var request = new RestoreStackRequest { From = new() { Stack = Shop.Name }, Replace = true, NodeId = nodeId };
        PreparedRestore prepared = Await(Backups.PrepareRestore(request, StackCluster.Call));
        RestoreStackResponse response = Await(Backups.Restore(prepared.Request, StackCluster.Call));
        Assert.Empty(response.Plan.AllErrors());
        return response;
    }

    /// <summary>Adds a test's faults to a session.</summary>
    private protected abstract IVolumeSession Intercept(IVolumeSession session, VolumeSessionRequest request);

    private protected override Task<IVolumeSession> OpenAsync(string node, VolumeSessionRequest request, CancellationToken ct) =>
        OwnThread.RunAsync(() =>
        {
            var onDisk = new VolumeSessionRequest(request) { Volume = request.Directory.Length > 0 ? request.Directory : request.Volume };
            IVolumeSession session = Offsite.Open(request.OperationId.Length > 0 ? Disks.Open(node, onDisk) : null);
            return Intercept(new SessionOnThread(OwnThread, session), request);
        });

    private void StartBackups()
    {
        Cluster.Start(Stacks.NewSequencer());
        var parts = new BackupParts(Cluster.Store, Stacks, Digest, Leader, OpenAsync, new(null!), Cluster.Time) { KeyIterations = 1 };
        Backups = new(parts);
        Leader.RunForStack = Backups.RunAsync;
    }

    private sealed class SessionOnThread(TestThread thread, IVolumeSession session) : IVolumeSession
    {
        public async Task<VolumeStepResult> RunAsync(VolumeStep step, DataSource? input, DataSink? output, CancellationToken ct) =>
            await await thread.RunAsync(() => session.RunAsync(step, input, output, ct));

        public void Dispose() => session.Dispose();
    }
}
