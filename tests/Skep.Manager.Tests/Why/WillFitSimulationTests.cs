using Docker.Swarmkit.V1;
using Skep.Manager.Orchestration;
using Skep.Manager.Scheduling;
using Skep.Manager.Tests.Orchestration;
using Skep.Manager.Why;
using Skep.TestObjects;
using Skep.V1;

namespace Skep.Manager.Tests.Why;

/// <summary>Random services are changed at random: what was told before is what the orchestrator and the scheduler make of it.</summary>
[Slow]
public sealed class WillFitSimulationTests
{
    [Fact]
    public void What_is_told_beforehand_comes_true()
    {
        foreach (int seed in Seeds.Take(Seeds.For(60, 60, 600)))
        {
            Live(seed);
        }
    }

    private static void Live(int seed)
    {
        var random = new Random(seed);
        var cluster = new LittleManager(random.Next(1, 5), seed) { HasScheduler = true };
        foreach (string id in cluster.Store.Read(static v => v.List<Node>().Select(static n => n.Id).Order().ToList()))
        {
            cluster.Change(id, n => n.Description.Resources.MemoryBytes = random.Next(1, 10) * A.GiB);
        }
        cluster.Create(s => Change(s, random), "other");
        cluster.Run(5);
        cluster.Create(s => Change(s, random));
        cluster.Run(5);
        for (int round = 0; round < 3; round++)
        {
            ServiceSpec spec = cluster.Service().Spec.Clone();
            Change(spec, random);
            ServiceSpec before = cluster.Service().Spec;
            if (!spec.Task.Equals(before.Task) || !Equals(spec.Endpoint, before.Endpoint))
            {
                // If new tasks and replaced ones wait for the same places, chance decides who gets them.
                spec.Replicated.Replicas = Math.Min(spec.Replicated.Replicas, before.Replicated.Replicas);
            }
            bool someWait = cluster.Wanted().Exists(static t => t.Observed() != TaskState.Running);
            WillFitResponse told = Ask(cluster, spec);
            cluster.Update(s =>
            {
                s.Task = spec.Task;
                s.Endpoint = spec.Endpoint;
                s.Update = spec.Update;
                s.Replicated = spec.Replicated;
            });
            cluster.Run(40);

            int waiting = cluster.Wanted().Count(static t => t.Observed() == TaskState.Pending);
            var check = new DirtyCheck(cluster.Service());
            int held = cluster.Running().Count(t => check.IsDirty(t, cluster.Store.Read(v => v.Get<Node>(t.NodeId))));
            if (someWait)
            {
                continue;
            }
            Assert.True(
                ((int)told.WantedTasks, (int)(told.WantedTasks - told.FittingTasks), (int)told.HeldTasks)
                    == ((int)spec.Replicated.Replicas, waiting, held),
                $"seed {seed}, round {round}: told {told}, but {waiting} wait and {held} are held\n{spec}\n{cluster.Describe()}");
        }
    }

    private static WillFitResponse Ask(LittleManager cluster, ServiceSpec spec)
    {
        var fleet = new SharedFleet();
        fleet.Set(cluster.Store.Read(SchedulerCore.From).Fleet);
        return new WhyExplainer(cluster.Store, new(), fleet, cluster.Time).WillFit(
            new() { Spec = spec, ServiceId = LittleManager.Web }, null!).Result;
    }

    private static void Change(ServiceSpec spec, Random random)
    {
        spec.Replicated.Replicas = (ulong)random.Next(1, 9);
        if (random.Next(3) > 0)
        {
            spec.Task.Container.Image = $"redis:{random.Next(3)}";
            spec.Task.Resources = new() { Reservations = new() { MemoryBytes = random.Next(5) * A.GiB / 2 } };
        }
        spec.Task.Placement = new() { MaxReplicas = random.Next(4) == 0 ? (ulong)random.Next(1, 4) : 0 };
        spec.Endpoint = random.Next(5) > 0 ? null
            : new() { Ports = { new PortConfig { TargetPort = 80, PublishedPort = 80, PublishMode = PortConfig.Types.PublishMode.Host } } };
        spec.Update = new()
        {
            Parallelism = (ulong)random.Next(4),
            Order = random.Next(3) == 0 ? UpdateConfig.Types.UpdateOrder.StartFirst : UpdateConfig.Types.UpdateOrder.StopFirst,
        };
    }
}
