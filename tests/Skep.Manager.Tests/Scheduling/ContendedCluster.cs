using Docker.Swarmkit.V1;
using Skep.Manager.Shares;
using Skep.Manager.Tests.Endpoints;
using Skep.Manager.Tests.Orchestration;
using Skep.Specs;
using Skep.Specs.Schedules;
using Skep.Store;
using Skep.TestObjects;

namespace Skep.Manager.Tests.Scheduling;

/// <summary>Nodes with 4 CPUs and 8 GiB, under the real orchestrator and scheduler.</summary>
internal sealed class ContendedCluster
{
    public ContendedCluster(int nodes = 1, int seed = 1)
    {
        Manager = new(nodes, seed) { HasScheduler = true };
        for (int i = 1; i <= nodes; i++)
        {
            Manager.Change($"n{i}", static n => n.Description.Resources = new() { NanoCpus = 4_000_000_000, MemoryBytes = 8 * A.GiB });
        }
        Manager.OnCommit = commit => Stopped += commit.Changes.Count(static change =>
            change is { Old: SwarmTask { DesiredState: TaskState.Running }, Object: SwarmTask { DesiredState: TaskState.Shutdown } });
        ChangeLeader();
    }

    public LittleManager Manager { get; }

    public int Stopped { get; private set; }

    public void ChangeLeader()
    {
        Manager.StartLastingScheduler();
        Manager.StartManager();
    }

    public void Share(string name, double weight = 1, bool preempts = true, int guaranteedCpus = 0) => Manager.Write(tx =>
        StoredShares.Put(tx, new() { Name = name, Weight = weight, Preempts = preempts, KeepNanoCpus = guaranteedCpus * 1_000_000_000L }));

    /// <summary>Creates a service, whose name is its share's and an optional number, and lets five seconds pass.</summary>
    public void Add(string name, int replicas, double cpus, Action<ServiceSpec>? change = null)
    {
        Manager.Create(
            spec =>
            {
                spec.Annotations.Labels[RolePaths.Label] = name.Split('-')[0];
                spec.Replicated.Replicas = (ulong)replicas;
                spec.Task.Resources = new() { Reservations = new() { NanoCpus = (long)(cpus * 1e9) } };
                change?.Invoke(spec);
            },
            name);
        Manager.Run(5);
    }

    public int[] Running(params string[] services) => [.. services.Select(name => Manager.Running(name).Count)];

    public string Describe() => string.Join('\n', Manager.Store.Read(static view => StoredShares.Roles.All(view).Select(r => $"{r.Value}")
        .Concat(view.List<Service>().Select(s => $"{s.Id}: {s.Spec.Task.Resources.Reservations}")).ToList()).Append(Manager.Describe()));
}
