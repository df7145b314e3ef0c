using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Shares;
using Skep.Mesos.Operators;
using Skep.Mesos.Scheduler;
using Skep.Offers.Launching;
using Skep.Offers.Tasks;
using Skep.Specs;
using Skep.Store;
using Skep.V1;
using Kind = Skep.Mesos.Scheduler.Call.Types.Type;

namespace Skep.Offers.Core;

/// <summary>
/// What Mesos calls the master: it handles the calls of frameworks and operators, and follows the store. It has no thread, clock or I/O of
/// its own. Its owner sets the time in <see cref="Books"/>, and calls <see cref="WriteAsync"/> before it responds to a call.
/// </summary>
internal sealed class Master
{
    private readonly TaskKeeper _tasks;
    private readonly Reservations _reservations;
    private readonly NodeKeeper _nodes;
    private readonly Subscriptions _subscriptions;
    private readonly Updates _updates;
    private readonly OfferCalls _offerCalls;
    private readonly OperatorChanges _operators;
    private readonly DateTimeOffset _electedAt;

    /// <summary>Begins with what the store holds.</summary>
    public Master(Books books, IStoreLists stored)
    {
        (Books, _electedAt) = (books, books.Now);
        _tasks = new(books);
        _reservations = new(books);
        _nodes = new(books, _tasks, _reservations);
        _subscriptions = new(books, _tasks);
        _updates = new(books, _tasks);
        _offerCalls = new(books, _tasks, _reservations);
        _operators = new(books, _subscriptions, _tasks, _reservations);
        Offering = new(books);
        Load(stored);
    }

    public Books Books { get; }

    public Offering Offering { get; }

    public void Observe(StoreCommit commit)
    {
        foreach (StoreChange change in commit.Changes)
        {
            Observe(change.Kind, change.Object);
        }
    }

    /// <inheritdoc cref="Subscriptions.Subscribe"/>
    public Framework? Subscribe(Subscribe call, Caller caller, EventStream stream) => _subscriptions.Subscribe(call, caller, stream);

    /// <summary>Handles a call other than SUBSCRIBE, which has the field for its type.</summary>
    /// <returns>The HTTP status.</returns>
    /// <exception cref="CallRefusedException">The caller is not the subscribed framework, or the call is wrong.</exception>
    public int Handle(Call call, Caller caller, string? streamId)
    {
        Framework framework = SubscriberOf(call.FrameworkId.Value, caller, streamId);
        switch (call.Type)
        {
            case Kind.Accept:
                _offerCalls.Accept(framework, call.Accept, caller);
                break;
            case Kind.Decline:
                _offerCalls.Decline(framework, call.Decline);
                break;
            case Kind.Acknowledge:
                _updates.Acknowledge(framework, call.Acknowledge);
                break;
            case Kind.Reconcile:
                Updates.Reconcile(framework, call.Reconcile.Tasks);
                break;
            case Kind.Kill:
                Kill(framework, call.Kill);
                break;
            case Kind.Revive or Kind.Suppress:
                Suppress(framework, call.Type == Kind.Revive ? call.Revive : call.Suppress, call.Type == Kind.Suppress);
                break;
            case Kind.Teardown:
                _subscriptions.Remove(framework, "it called TEARDOWN", isOwnWish: true);
                break;
            case Kind.UpdateFramework:
                _subscriptions.Update(framework, call.UpdateFramework, caller);
                return 200;
            case Kind.Unknown:
                throw new CallRefusedException(501, "UNKNOWN is not a valid call type");
            default:
                // The others concern executors, inverse offers and the feedback of operations, of which Skep has none. Mesos too returns
                // 202 to a call about what it does not know.
                break;
        }
        return 202;
    }

    /// <inheritdoc cref="OperatorChanges.Apply"/>
    public int Handle(OperatorCall call, Caller caller) => _operators.Apply(call, caller);

    /// <summary>Removes a framework that is not removed yet.</summary>
    public void Teardown(Framework framework) => _subscriptions.Remove(framework, "swarmctl framework teardown was run");

    /// <summary>Does what is due by the time, and sends the updates that wait.</summary>
    public void Tick()
    {
        _tasks.Tick();
        _updates.Tick();

        // A removal may forget an older framework; a dictionary allows that during a walk.
        foreach (Framework framework in Books.Frameworks.Values)
        {
            _subscriptions.Tick(framework);
            _updates.Deliver(framework);
            Offering.Deliver(framework);
        }
    }

    /// <summary>Stores what was decided. If that fails, the master is out of step with the store, and must be closed.</summary>
    /// <exception cref="StoreException">The store has refused.</exception>
    public async Task WriteAsync(ClusterStore store, CancellationToken ct)
    {
        await Books.Writes.WriteAsync(store, ct);
        Books.Fleet.ConfirmClaims();
    }

    public MasterSnapshot TakeSnapshot()
    {
        Scheduling.RoleLedger ledger = Offering.Count();
        return new(
            Books.Options.Info,
            _electedAt,
            Books.Now,
            [.. Books.Nodes.Values.Select(NodeView.Of)],
            [
                .. Books.Frameworks.Values.Select(f => FrameworkView.Of(f) with
                {
                    Offers = [.. f.Offers.Select(offer => (offer, Books.Nodes[offer.Agent.Id].Facts))],
                    Tasks = [.. f.Tasks.Values.Select(static t => t.Record)],
                    Retired = [.. f.Retired.Select(static t => t.Record)],
                }),
            ],
            [.. Books.Roles.Values],
            ledger);
    }

    /// <summary>Ends all streams. The frameworks stay in the store for the next leader.</summary>
    public void Close()
    {
        foreach (Framework framework in Books.Frameworks.Values)
        {
            framework.Stream?.End();
        }
        Books.Watchers.EndAll();
    }

    private void Load(IStoreLists stored)
    {
        foreach (IStoreObject known in stored.List<Node>().Concat<IStoreObject>(stored.List<Service>()).Concat(stored.List<Network>()))
        {
            Observe(StoreChangeKind.Create, known);
        }
        StoredShares.Roles.All(stored).ForEach(role => Books.Roles[role.Value.Name] = role.Value);
        StoredShares.Reservations.All(stored).ForEach(reservation => _reservations.Load(reservation.Key, reservation.Value));
        _subscriptions.Load(Subscriptions.Stored.All(stored).Select(static framework => framework.Value));
        IEnumerable<SwarmTask> tasks = stored.List<SwarmTask>().Where(static t => FrameworkTasks.FrameworkOf(t) is not null);
        foreach (SwarmTask task in tasks.OrderBy(static t => t.Slot))
        {
            if (!Books.Frameworks.TryGetValue(FrameworkTasks.FrameworkOf(task)!, out Framework? framework))
            {
                _tasks.Remove(task);
            }
            else if (TaskRecord.Read(task) is { } record)
            {
                _tasks.Add(new LiveTask(framework, record) { IsRecovered = true });
            }
            else
            {
                Books.Logger.Unreadable(task.Id, framework.Id);
                _tasks.Remove(task);
            }
        }
    }

    // Only the master writes frameworks and reservations, so their commits are no news.
    private void Observe(StoreChangeKind kind, IStoreObject changed)
    {
        bool isRemoved = kind == StoreChangeKind.Remove;
        switch (changed)
        {
            case SwarmTask { ServiceId.Length: 0 } task:
                _tasks.Observe(kind, task);
                break;
            case Node node when isRemoved:
                _nodes.Remove(node.Id);
                break;
            case Node node:
                _nodes.Put(node);
                break;
            case Service service:
                _nodes.PutPorts(service.Id, isRemoved ? null : service.Endpoint);
                break;
            case Network network when EngineNetworks.IsHost(network):
                Books.HostNetwork = isRemoved ? null : network;
                break;
            case Resource resource when StoredShares.Roles.Read(resource) is (_, RoleSetting role):
                Books.Roles[role.Name] = role;
                if (isRemoved)
                {
                    Books.Roles.Remove(role.Name);
                }
                break;
        }
    }

    // In the order of Mesos's checks.
    private Framework SubscriberOf(string id, Caller caller, string? streamId)
    {
        if (Books.Frameworks.GetValueOrDefault(id) is not { IsRemoved: false } framework)
        {
            throw new CallRefusedException(400, $"there is no framework '{UserText.Short(id)}'");
        }
        if (!Subscriptions.IsOwner(caller, framework))
        {
            throw new CallRefusedException(400, "the framework has another principal");
        }
        caller.RequireRoles(framework.Clients.Keys);
        return framework.Stream is not { IsEnded: false } stream ? throw new CallRefusedException(403, "the framework is not subscribed")
            : streamId is null ? throw new CallRefusedException(400, "the header Mesos-Stream-Id is missing")
            : streamId != stream.Id ? throw new CallRefusedException(400, "Mesos-Stream-Id is not that of the framework's subscription")
            : framework;
    }

    private void Kill(Framework framework, TaskOnAgent call)
    {
        if (!framework.Tasks.TryGetValue(call.TaskId.Value, out LiveTask? task))
        {
            Updates.Reconcile(framework, [call]);
        }
        else if (call.AgentId is null || call.AgentId.Value == task.Record.Stored.NodeId)
        {
            if (TaskSpecs.GraceOf(call.KillPolicy) is { } grace)
            {
                _tasks.SetGrace(task, grace);
            }
            _tasks.End(task, Ending.Killed);
        }
    }

    private void Suppress(Framework framework, RoleList? named, bool suppresses)
    {
        ICollection<string> roles = named is { Roles.Count: > 0 } ? named.Roles : framework.Clients.Keys;
        if (!roles.All(framework.Clients.ContainsKey))
        {
            return;
        }
        foreach (string role in roles)
        {
            if (suppresses)
            {
                framework.Suppressed.Add(role);
            }
            else
            {
                framework.Suppressed.Remove(role);
                Books.Allocator.Revive(framework.Clients[role]);
            }
        }
        Books.NeedsRound = true;
    }
}
