using Docker.Swarmkit.V1;
using Skep.TestObjects;

namespace Skep.Scheduling.Tests;

/// <summary>Tasks that are counted, not placed.</summary>
public sealed class TrialTests
{
    private static readonly DateTimeOffset Now = DateTimeOffset.UnixEpoch;

    [Fact]
    [Slow]
    public void A_trial_counts_as_many_tasks_as_the_placer_places()
    {
        foreach (int seed in Seeds.Take(2_000))
        {
            var random = new Random(seed);
            (Fleet fleet, List<SwarmTask> own) = Cluster(random);
            SwarmTask task = RandomTask(random, "new", "web");
            var asked = TaskRequirements.Of(task);
            var trial = new Trial(asked, [.. fleet.Nodes.Select(n => n.CopyFor("web", own.Where(t => t.NodeId == n.Node.Id)))]);
            List<SwarmTask> ending = own.FindAll(_ => random.Next(2) == 0);
            long counted = trial.Place(random.Next(3));
            ending.ForEach(trial.Remove);
            int wanted = random.Next(60);
            counted += trial.Place(wanted);

            ending.ForEach(t => fleet.Remove(t.Id));
            List<SwarmTask> tasks = [.. Enumerable.Range(0, 100).Select(i => task.With(t => t.Id = $"new{i}"))];
            int placed = new Placer(fleet, new()).Place(asked, tasks, Now, []);

            Assert.True(counted + trial.Place(100 - counted) == placed, $"seed {seed}: counted {counted}, placed {placed}");
            if (placed < 100)
            {
                Assert.All(trial.Fill(), n => Assert.False(Feasibility.Fits(asked, n), $"seed {seed}: {n.Node.Id} has capacity"));
                Assert.Equal(
                    fleet.Nodes.Where(n => Feasibility.Fits(asked, n, FeasibilityFilters.NodeOnly)).Select(Free),
                    trial.Fill().Where(n => Feasibility.Fits(asked, n, FeasibilityFilters.NodeOnly)).Select(Free));
            }
        }
    }

    private static (long, long, long, int) Free(NodeState n) =>
        (n.FreeMemoryBytes, n.FreeNanoCpus, n.FreeGeneric("gpu"), n.ActiveTasksOf("web"));

    private static (Fleet Fleet, List<SwarmTask> Own) Cluster(Random random)
    {
        var fleet = new Fleet();
        var own = new List<SwarmTask>();
        for (int i = random.Next(6); i >= 0; i--)
        {
            fleet.PutNode(A.Node($"n{i}", random.Next(1, 17) * A.GiB, random.Next(1, 9) * 1_000_000_000L).With(n =>
            {
                n.Status.State = random.Next(8) == 0 ? NodeStatus.Types.State.Down : NodeStatus.Types.State.Ready;
                n.Spec.Annotations.Labels["disk"] = random.Next(3) == 0 ? "hdd" : "ssd";
                n.Description.Resources.Generic.Add(
                    random.Next(2) == 0
                        ? [new GenericResource { DiscreteResourceSpec = new() { Kind = "gpu", Value = random.Next(5) } }]
                        : [Named("a"), Named("b")]);
            }));
        }
        for (int i = random.Next(20); i > 0; i--)
        {
            SwarmTask task = RandomTask(random, $"t{i}", random.Next(2) == 0 ? "web" : "other");
            var placed = new List<Placed>();
            if (new Placer(fleet, new()).Place(TaskRequirements.Of(task), [task], Now, placed) == 1 && task.ServiceId == "web")
            {
                own.Add(task.With(t => t.NodeId = fleet[placed[0].Number].Node.Id));
            }
        }
        return (fleet, own);
    }

    private static GenericResource Named(string value) => new() { NamedResourceSpec = new() { Kind = "gpu", Value = value } };

    private static SwarmTask RandomTask(Random random, string id, string service)
    {
        SwarmTask task = A.Task(id, service).Reserving(
            random.Next(4) * A.GiB / 2, random.Next(3) * 500_000_000L, random.Next(4) == 0 ? [("gpu", random.Next(3))] : []);
        task = random.Next(5) == 0 ? task.Publishing(80, PortConfig.Types.PublishMode.Host) : task;
        task = random.Next(4) == 0 ? task.Constrained("node.labels.disk==ssd") : task;
        return random.Next(4) == 0 ? task.With(t => (t.Spec.Placement ??= new()).MaxReplicas = (ulong)random.Next(1, 4)) : task;
    }
}
