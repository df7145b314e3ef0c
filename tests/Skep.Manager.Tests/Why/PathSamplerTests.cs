using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Tests.Stacks;
using Skep.Manager.Why;
using Skep.TestObjects;
using Outcome = Skep.V1.ConnectProbe.Types.Outcome;

namespace Skep.Manager.Tests.Why;

public sealed class PathSamplerTests
{
    private readonly StackCluster _cluster = new();
    private readonly PathSampler _sampler;
    private readonly Func<CancellationToken, Task> _step;
    private Func<PlacedTask, Outcome?> _outcomeAt = static _ => Outcome.Refused;
    private int _probes;
    private string? _deadNode;

    public PathSamplerTests()
    {
        _cluster.Succeed(Shop.Of(Shop.Service("web").With(static spec => spec.Replicated.Replicas = 30)).WithNetwork());
        _cluster.Manager.Write(static tx =>
        {
            tx.List<Node>().ToList().ForEach(
                node => tx.Update(node.With(static n => n.Description.Engine.Labels[SkepMark.EngineLabel] = "0.3.0")));
            Network network = new(tx.List<Network>().Single()) { DriverState = new() { Name = "overlay" } };
            foreach (SwarmTask task in tx.List<SwarmTask>().ToList())
            {
                SwarmTask attached = task.Clone();
                attached.Networks.Clear();
                attached.Networks.Add(new NetworkAttachment { Network = network, Addresses = { $"10.0.0.{task.Slot}/24" } });
                tx.Update(attached);
            }
        });
        _sampler = new(_cluster.Store, ProbeAsync, new(1));
        _step = _sampler.Begin();
    }

    [Fact]
    public async Task A_path_that_keeps_failing_is_a_problem_until_it_works()
    {
        _outcomeAt = static to => to.Node.Id == "n2" ? Outcome.TimedOut : Outcome.Refused;

        await RunAsync(rounds: 10);

        Assert.NotEmpty(_sampler.FindProblems());
        Assert.All(_sampler.FindProblems(), static problem => Assert.Equal("nodes/n2", problem.Describe().Page));
        _outcomeAt = static _ => Outcome.Refused;
        await RunAsync(rounds: 1);
        Assert.Empty(_sampler.FindProblems());
    }

    [Fact]
    public async Task Both_directions_between_two_nodes_are_one_problem()
    {
        _outcomeAt = static _ => Outcome.TimedOut;

        await RunAsync(rounds: 20);

        Assert.Equal(["n1:n2", "n1:n3", "n2:n3"], _sampler.FindProblems().Select(static problem => problem.SubjectId).Order());
    }

    [Fact]
    public async Task A_short_failure_and_a_node_that_cannot_be_asked_are_none()
    {
        _outcomeAt = static _ => Outcome.TimedOut;
        await RunAsync(PathSampler.FailuresToReport - 1);
        _outcomeAt = static _ => null;

        await RunAsync(rounds: 10);

        Assert.Empty(_sampler.FindProblems());
    }

    [Fact]
    public async Task A_node_that_has_died_and_is_not_yet_down_is_none()
    {
        (_deadNode, _outcomeAt) = ("n2", static to => to.Node.Id == "n2" ? Outcome.TimedOut : Outcome.Refused);

        await RunAsync(rounds: 10);

        Assert.Empty(_sampler.FindProblems());
    }

    [Fact]
    public async Task The_probes_of_a_round_are_bounded_if_all_fail_and_end_with_their_tasks()
    {
        _outcomeAt = static _ => Outcome.Unreachable;
        await RunAsync(rounds: 50);
        _probes = 0;

        await RunAsync(rounds: 1);

        Assert.InRange(_probes, 1, 16);
        _cluster.Remove();
        _cluster.Manager.Run(5);
        await RunAsync(rounds: 1);
        Assert.Empty(_sampler.FindProblems());
    }

    private Task<Outcome?> ProbeAsync(PlacedTask from, PlacedTask to, CancellationToken ct)
    {
        if (from.Node.Id == _deadNode || from == to)
        {
            return Task.FromResult<Outcome?>(from.Node.Id == _deadNode ? null : Outcome.Refused);
        }
        Assert.NotEqual(from.Node.Id, to.Node.Id);
        _probes++;
        return Task.FromResult(_outcomeAt(to));
    }

    private async Task RunAsync(int rounds)
    {
        for (int round = 0; round < rounds; round++)
        {
            await _step(TestContext.Current.CancellationToken);
        }
    }
}
