using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Control;
using Skep.Manager.Volumes;
using Skep.V1;

namespace Skep.Manager.Tests.Volumes;

/// <summary>The tests that need the thread pool for themselves.</summary>
[CollectionDefinition(DisableParallelization = true)]
public sealed class WithRealAgents;

/// <summary>
/// Real agents in place of the modelled ones. In each tick, each running container checks on the disks that it finds every
/// write that was acknowledged at its path, and that it is the only writer. Then it adds one.
/// </summary>
public abstract class AgentCluster : CheckedCluster
{
    private protected TestThread Thread { get; } = new();

    private protected Dictionary<string, StormAgent> Agents { get; } = [];

    /// <summary>The number of acknowledged writes, by the path in the containers.</summary>
    protected Dictionary<string, long> Acknowledged { get; } = [];

    /// <summary>Whether the image <c>cache</c> writes only when it stops, as Redis can.</summary>
    protected bool SavesAtStop { get; set; }

    /// <summary>The nodes that do not tell the leader about their directories, as Docker Engine workers.</summary>
    protected HashSet<string> CannotBeAsked { get; } = [];

    private protected IEnumerable<SimulatedContainer> Containers => Agents.Values.SelectMany(static agent => agent.Engine.Running);

    /// <summary>Starts the agents, runs a test, and stops them.</summary>
    protected Task RunAsync(Action test, PlantedFault planted = PlantedFault.None) => TestThread.StartAsync(() =>
    {
        (AgentsCheck, Cluster.HasAgents, OnTick) = (false, false, null);
        Disks.KeepsFirstIdentity = planted == PlantedFault.MoveLeavesNoTrace;
        Disks.IsReachable = node => Agents[node].IsConnected;
        Disks.UsersOf = key =>
            from container in Agents[key.Node].Engine.Running
            from mount in container.Mounts
            where mount.Volume == key.Volume
            select mount.IsWritable;
        foreach (string node in Nodes)
        {
            Agents[node] = new(new(node, Disks, Thread, Cluster.Time, planted), Cluster.Store, Volumes);
            Agents[node].Connect();
        }
        try
        {
            test();
        }
        finally
        {
            var stopped = Task.WhenAll(Agents.Values.Select(static agent => agent.DisposeAsync().AsTask()));
            while (!stopped.IsCompleted)
            {
                Thread.Serve();
            }
            stopped.GetAwaiter().GetResult();
        }
    });

    /// <summary>Has all nodes report their volumes.</summary>
    protected void ReportAll()
    {
        Agents.Values.ToList().ForEach(static agent => agent.Engine.NoteChange());
        Run(1.5);
    }

    /// <summary>Waits until a container adds to the writes at a path.</summary>
    protected void RunUntilWritten(string path)
    {
        long before = Acknowledged.GetValueOrDefault(path);
        RunUntil(() => Acknowledged.GetValueOrDefault(path) > before);
    }

    protected string IdOf(string service) => Cluster.Store.Read(view => view.ByName<Service>($"shop_{service}"))!.Id;

    protected string NodeOfTask(string service) => Cluster.Running(IdOf(service))[0].NodeId;

    protected void Change(string name, Action<ServiceSpec> change)
    {
        Service service = Cluster.Service(IdOf(name));
        UpdateServiceRequest request = new() { ServiceId = service.Id, ServiceVersion = service.Meta.Version, Spec = service.Spec.Clone() };
        change(request.Spec);
        Cluster.Write(tx => Assert.NotNull(new Admission(tx, new(), new()).UpdateService(request)));
    }

    protected string AdviceFor(string service) =>
        string.Join('\n', Why($"shop_{service}").Reasons.Select(static reason => $"{reason.Summary}. {reason.Mend}"));

    private protected override BindSearch FindDirectories(List<Node> nodes, IEnumerable<string> paths)
    {
        List<Node> asked = nodes.FindAll(node => !CannotBeAsked.Contains(node.Id));
        List<Node> silent = asked.FindAll(node => !Agents[node.Id].IsConnected || !NodeTraits.HasEngine(node.Description));
        IEnumerable<BindHolder> found =
            from node in asked.Except(silent)
            select new BindHolder(node, [.. paths.Select(Agents[node.Id].InspectPath)]);
        return new([.. found], silent, Unchecked: [.. nodes.Except(asked)]);
    }

    protected override void Write()
    {
        foreach (StormAgent agent in Agents.Values)
        {
            agent.Assign();
        }
        Thread.Serve();
        foreach (SimulatedEngine engine in Agents.Values.Select(static agent => agent.Engine))
        {
            HashSet<string> written = [];
            foreach (SimulatedContainer container in engine.Running.ToList())
            {
                Advance(engine.Node, container, written);
            }
        }
        Thread.Serve();
    }

    private void Advance(string node, SimulatedContainer container, HashSet<string> written)
    {
        bool exits = container.ExitsAt <= Cluster.Now;
        foreach ((string path, string volume, bool isWritable) in container.Mounts)
        {
            (long found, long expected) = (Disks.Data.GetValueOrDefault((node, volume)), Acknowledged.GetValueOrDefault(path));
            if (isWritable && !written.Add(volume))
            {
                Assert.Fail($"{volume} has a second writer: {container}\n{Cluster.Describe()}");
            }
            if (found != expected)
            {
                Assert.Fail($"{path} has {found} of {expected} writes in {container}\n{Cluster.Describe()}");
            }
            if (isWritable && (exits || !SavesAtStop || path != SimulatedContainer.ImagePath))
            {
                Disks.Data[(node, volume)] = Acknowledged[path] = found + 1;
            }
        }
        if (exits)
        {
            container.Exit(code: 0);
        }
    }
}
