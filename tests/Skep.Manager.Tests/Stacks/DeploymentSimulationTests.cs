using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Api;
using Skep.Manager.Orchestration;
using Skep.Manager.Orchestration.Revisions;
using Skep.Manager.Stacks;
using Skep.Manager.Tests.Orchestration;
using Skep.Specs;
using Skep.Store;
using Skep.V1;
using Condition = Skep.V1.StackDependency.Types.Condition;

namespace Skep.Manager.Tests.Stacks;

/// <summary>
/// Deploys random revisions of a stack with the real service, loops and store. The leader changes after every write of a deployment, jobs
/// and updates fail, deployments supersede each other or lose their leader, and a user changes services in between.
/// </summary>
[Slow]
public sealed class DeploymentSimulationTests
{
    private static readonly int BlockSize = Seeds.For(3, 10, 100);

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public void Services_change_in_order_and_at_most_once_per_deployment_and_nothing_leaks(int block) =>
        Assert.All(Seeds.Take(BlockSize, from: block * BlockSize), static seed => new Simulation(seed).Run());

    private sealed class Simulation
    {
        private const int Services = 6;

        private readonly StackCluster _cluster;
        private readonly Random _random;
        private readonly StackSpec _shape = Shop.Of();

        // The store as of the commit that is being checked.
        private readonly Dictionary<string, IStoreObject> _objects = [];

        // For the latest deployment: the services that it has changed, and the conditions that their new specs have met.
        private readonly HashSet<string> _changed = [];
        private readonly HashSet<(string Service, Condition Condition)> _met = [];
        private readonly HashSet<(string Job, ulong Iteration)> _runs = [];
        private StackSpec _stack = Shop.Of();
        private bool _hasWritten;

        public Simulation(int seed)
        {
            _cluster = new(seed);
            _random = new(seed);
            for (int i = 0; i < Services; i++)
            {
                StackService service = _random.Next(3) == 0 ? Shop.Job($"s{i}") : Shop.Service($"s{i}");
                service.Spec.Update =
                    service.Spec.IsJob() ? null : new() { FailureAction = (UpdateConfig.Types.FailureAction)_random.Next(3) };
                foreach (int on in Enumerable.Range(0, i).Where(_ => _random.Next(3) == 0))
                {
                    Condition condition = _shape.Services[on].Spec.IsJob() ? Condition.Completed : (Condition)_random.Next(2);
                    service.After($"s{on}", condition, restart: _random.Next(4) == 0);
                }
                _shape.Services.Add(service);
            }
            _cluster.Manager.OnCommit = Check;
        }

        public void Run()
        {
            for (int round = 0; round < 12; round++)
            {
                Deploy(Revision(mayFail: true), writes: _random.Next(4) == 0 ? _random.Next(2) : int.MaxValue);
                Pass(ticks: _random.Next(100));
                if (_random.Next(3) == 0 && _cluster.Service($"s{_random.Next(Services)}") is { } service)
                {
                    _cluster.Manager.Update(LittleManager.Image("hotfix"), service.Id);
                }
                if (_random.Next(12) == 0 && _cluster.List().Count > 0)
                {
                    _cluster.Remove();
                }
                Pass(ticks: _random.Next(150));
            }

            StackSpec last = Revision(mayFail: false);
            Assert.All(last.Services, static s => s.Spec.Task.Container.Image = "last");
            Deploy(last, int.MaxValue);
            Pass(ticks: 600);

            // An update of the last round may still have been in progress. The advice is to deploy again.
            if (_cluster.Deployment.Message.Contains("another update of the service was rolled back", StringComparison.Ordinal))
            {
                Deploy(last, int.MaxValue);
                Pass(ticks: 600);
            }
            Assert.True(_cluster.Deployment.State == Deployment.Types.State.Succeeded, _cluster.Deployment.ToString());
            Assert.Equal(last.Services.Select(static s => s.Spec.Annotations.Name), _cluster.Names<Service>());
            Assert.Empty(_cluster.Plan(last, prune: true).Actions());
            Assert.Equal(["skep.deployment.v1"], _cluster.Records());
            Assert.Equal(
                _cluster.Store.Read(static view => ServiceRevisions.AllSpecs(view).SelectMany(FilesOf).ToHashSet()),
                _objects.Values.Where(static o => o is Secret or Config).Select(static o => o.Id).ToHashSet());

            _cluster.Remove();
            Pass(ticks: 50);
            Assert.DoesNotContain(_objects.Values, static o => o is Service or Secret or Config or Network);
            Assert.Empty(_cluster.Records());
        }

        private static IEnumerable<string> FilesOf(ServiceSpec? spec) =>
            SpecReferences.IdsOf(spec?.Task, ResourceType.Secret).Concat(SpecReferences.IdsOf(spec?.Task, ResourceType.Config));

        // Two large configs need two transactions.
        private StackSpec Revision(bool mayFail)
        {
            StackSpec stack = Shop.Of(_shape.Clone().Services.Take(_random.Next(Services - 2, Services + 1)));
            foreach (StackService service in stack.Services)
            {
                service.Spec.Task.Container.Image = mayFail && _random.Next(10) == 0 ? "crash" : $"app:{_random.Next(4) / 3}";
            }
            string large = new((char)('a' + _random.Next(3)), 600_000);
            return stack.WithNetwork().WithSecret($"password {_random.Next(3)}").WithConfig(large, "one").WithConfig(large, "two");
        }

        private void Deploy(StackSpec stack, int writes)
        {
            try
            {
                Assert.Empty(_cluster.Start(new DeployStackRequest { Stack = stack, Prune = true }, writes).Plan.AllErrors());
            }
            catch (RpcException e) when (e.StatusCode == StatusCode.Unavailable)
            {
                _cluster.ChangeLeader();
                return;
            }
            _stack = stack;
            _changed.Clear();
            _met.Clear();
            _cluster.Manager.Settle();
        }

        private void Pass(int ticks)
        {
            for (int i = 0; i < ticks; i++)
            {
                _cluster.Manager.Run(LittleManager.Tick.TotalSeconds);
                if (_hasWritten)
                {
                    _hasWritten = false;
                    _cluster.ChangeLeader();
                }
            }
        }

        private void Check(StoreCommit commit)
        {
            bool isStep = commit.Changes.Any(static c => c.Object is Resource r && StoredDeployments.Kind.Read(r) is not null);
            _hasWritten |= isStep;
            foreach (StoreChange change in commit.Changes)
            {
                if (change.Object is Service service && isStep)
                {
                    CheckStep(service, change.Kind);
                }
                if (change is { Kind: StoreChangeKind.Create, Object: SwarmTask { JobIteration: { } iteration } task })
                {
                    Assert.True(_runs.Add((task.ServiceId, iteration.Index)), "a job has two tasks in one iteration");
                }
                _objects[change.Object.Id] = change.Object;
                if (change.Kind == StoreChangeKind.Remove)
                {
                    _objects.Remove(change.Object.Id);
                }
            }
            foreach (Service service in _objects.Values.OfType<Service>())
            {
                Assert.All(ObjectUses.Of(service.Spec).Concat(FilesOf(service.PreviousSpec)), id => Assert.Contains(id, _objects.Keys));
                NoteConditions(service);
            }
        }

        private void CheckStep(Service service, StoreChangeKind kind)
        {
            string name = service.Spec.Annotations.Name;
            Assert.True(_changed.Add(name), $"{name} is changed twice");
            if (kind == StoreChangeKind.Remove)
            {
                Assert.Null(Declared(name));
                Assert.All(_stack.Services, s => Assert.Contains((s.Spec.Annotations.Name, Condition.Healthy), _met));
                return;
            }
            Assert.Equal(Declared(name)!.Spec.Task.Container.Image, service.Spec.Task.Container.Image);
            Assert.All(Declared(name)!.DependsOn, d => Assert.Contains((d.Service, d.Condition), _met));
            Assert.DoesNotContain(
                _stack.Services, s => _changed.Contains(s.Spec.Annotations.Name) && s.DependsOn.Any(d => d.Service == name));
            _met.RemoveWhere(met => met.Service == name);
        }

        // Tasks here have no health check, so they are healthy when they run.
        private void NoteConditions(Service service)
        {
            string name = service.Spec.Annotations.Name;
            TaskState goal = service.Spec.IsJob() ? TaskState.Complete : TaskState.Running;
            if (Declared(name)?.Spec.Task.Container.Image == service.Spec.Task.Container.Image && _objects.Values.OfType<SwarmTask>().Any(
                t => t.ServiceId == service.Id && service.IsCurrent(t) && t.Spec.Equals(service.Spec.Task) && t.Observed() == goal))
            {
                _met.UnionWith(Enum.GetValues<Condition>().Select(condition => (name, condition)));
            }
        }

        private StackService? Declared(string name) => _stack.Services.FirstOrDefault(s => s.Spec.Annotations.Name == name);
    }
}
