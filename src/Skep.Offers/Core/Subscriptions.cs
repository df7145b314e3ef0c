using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Skep.Mesos;
using Skep.Mesos.Operators;
using Skep.Mesos.Scheduler;
using Skep.Offers.Allocation;
using Skep.Offers.Tasks;
using Skep.Store;
using Skep.V1;

namespace Skep.Offers.Core;

/// <summary>The lifecycle of frameworks: they subscribe, change, lose their stream, and are removed.</summary>
internal sealed class Subscriptions(Books books, TaskKeeper tasks)
{
    /// <summary>The most roles of all frameworks together, and so the most frameworks.</summary>
    public const int MaxClients = 4_096;

    /// <summary>This many removed frameworks are remembered: their ids are refused, and their tasks' logs can be read.</summary>
    public const int KeptRemoved = 50;

    /// <summary>A leader change is not the framework's fault, so it has at least this long to find the new leader.</summary>
    public const long RecoveryMs = 60_000;

    public static readonly StoredKind<StoredFramework> Stored = new("skep.framework.v1", StoredFramework.Parser);

    private readonly Queue<Framework> _removed = new();
    private int _lastNumber;

    /// <summary>Loads the frameworks that an earlier leader stored.</summary>
    public void Load(IEnumerable<StoredFramework> all)
    {
        foreach (StoredFramework stored in all.OrderBy(static f => f.RemovedAt))
        {
            var framework = new Framework(stored, FrameworkInfo.Parser.ParseFrom(stored.Info)) { IsRecovered = stored.RemovedAt is null };
            books.Frameworks[framework.Id] = framework;
            if (framework.IsRemoved)
            {
                _removed.Enqueue(framework);
            }
            else if (books.Options.IsServed)
            {
                framework.EndsAtMs = books.NowMs + Math.Max(TimeoutMs(framework), RecoveryMs);
            }
        }
    }

    /// <summary>Handles SUBSCRIBE. If the framework is invalid, an error event is sent, and the stream ends.</summary>
    /// <returns>The framework; null if it is refused.</returns>
    /// <exception cref="CallRefusedException">The caller was not given its roles.</exception>
    public Framework? Subscribe(Subscribe call, Caller caller, EventStream stream)
    {
        FrameworkInfo info = call.FrameworkInfo;
        Framework? framework = books.Frameworks.GetValueOrDefault(info.Id?.Value ?? "");
        if (Fault(call, caller, framework) is { } fault)
        {
            Fail(stream, fault);
            return null;
        }
        bool isNew = framework is null;
        if (framework is null)
        {
            info.Id = info.Id is { Value.Length: > 0 } ? info.Id : MesosId.Of(NewId());
            books.Frameworks[info.Id.Value] = framework = new(new() { Login = caller.Name, CreatedAt = books.Now.ToTimestamp() }, info);
        }
        else if (framework.Stored.Login.Length == 0 && caller.Person is not null)
        {
            Store(framework, new(framework.Stored) { Login = caller.Name });
        }
        Disconnect(framework, "Framework failed over");
        (info.User, info.Checkpoint) = (framework.Info.User, framework.Info.Checkpoint);
        (framework.Stream, framework.IsRecovered, framework.EndsAtMs) = (stream, false, long.MaxValue);
        stream.Send(new Event
        {
            Type = Event.Types.Type.Subscribed,
            Subscribed = new()
            {
                FrameworkId = info.Id,
                HeartbeatIntervalSeconds = Messages.HeartbeatInterval.TotalSeconds,
                MasterInfo = books.Options.Info,
            },
        });
        stream.Send(new Event { Type = Event.Types.Type.Heartbeat });
        Apply(framework, call, isNew);
        Updates.Repeat(framework);
        string name = Api.UserText.Short(info.Name);
        books.Logger.Subscribed(framework.Id, name);
        return framework;
    }

    /// <summary>Handles UPDATE_FRAMEWORK.</summary>
    /// <exception cref="CallRefusedException">The change is wrong, or not allowed.</exception>
    public void Update(Framework framework, Subscribe call, Caller caller)
    {
        FrameworkInfo info = call.FrameworkInfo;
        string? fault = Fault(call, caller, framework)
            ?? (info.User != framework.Info.User || info.Checkpoint != framework.Info.Checkpoint
                ? "user and checkpoint cannot change"
                : null);
        Apply(framework, fault is null ? call : throw new CallRefusedException(400, fault), isNew: false);
    }

    /// <summary>Notices a stream that has ended, and removes a framework whose failover timeout has expired.</summary>
    public void Tick(Framework framework)
    {
        if (framework.Stream is { IsEnded: true })
        {
            Disconnect(framework, null);
            framework.EndsAtMs = books.NowMs + TimeoutMs(framework);
            Announce(framework, isNew: false);
            if (books.IsLockedOut(framework))
            {
                books.Logger.LockedOut(framework.Id);
            }
            else
            {
                books.Logger.Disconnected(framework.Id, framework.Info.FailoverTimeout);
            }
        }

        // Giving a user a role must not kill the tasks of frameworks, so the timeout does not run while one is locked out.
        if (framework.EndsAtMs != long.MaxValue && books.IsLockedOut(framework))
        {
            framework.EndsAtMs = books.NowMs + Math.Max(TimeoutMs(framework), RecoveryMs);
        }
        if (framework.EndsAtMs <= books.NowMs)
        {
            Remove(framework, "it did not subscribe again within its failover_timeout");
        }
    }

    /// <summary>Removes a framework and kills its tasks.</summary>
    /// <param name="framework">A framework that is not removed yet.</param>
    /// <param name="why">The reason, for users, and for the framework unless it requested the removal.</param>
    /// <param name="isOwnWish">Whether it requested the removal.</param>
    public void Remove(Framework framework, string why, bool isOwnWish = false)
    {
        Disconnect(framework, isOwnWish ? null : $"Framework has been removed: {why}");
        SetRoles(framework, []);
        framework.Due.Clear();
        (framework.EndsAtMs, framework.IsRecovered) = (long.MaxValue, false);
        Store(framework, new(framework.Stored) { RemovedAt = books.Now.ToTimestamp(), RemovedBecause = why });
        foreach (LiveTask task in framework.Tasks.Values.ToList())
        {
            tasks.Review(task);
        }
        books.Watchers.Send(new()
        {
            Type = OperatorEvent.Types.Type.FrameworkRemoved,
            FrameworkRemoved = new() { FrameworkInfo = framework.Info },
        });
        books.Logger.Removed(framework.Id, why);
        _removed.Enqueue(framework);
        while (_removed.Count > KeptRemoved)
        {
            Forget(_removed.Dequeue());
        }
    }

    private static long TimeoutMs(Framework framework) => (long)(framework.Info.FailoverTimeout * 1000);

    // Names in the store are found in any letter case, and ids are not.
    private static string KeyOf(Framework framework) => Convert.ToHexStringLower(System.Text.Encoding.UTF8.GetBytes(framework.Id));

    private static void Fail(EventStream stream, string message)
    {
        stream.Send(new Event { Type = Event.Types.Type.Error, Error = new() { Message = message } });
        stream.End();
    }

    // A framework may have chosen the next one for itself.
    private string NewId()
    {
        string id;
        do
        {
            id = $"{books.Options.Info.Id}-{_lastNumber++:D4}";
        }
        while (books.Frameworks.ContainsKey(id));
        return id;
    }

    private string? Fault(Subscribe call, Caller caller, Framework? known)
    {
        if (FrameworkRules.Fault(call) is { } fault)
        {
            return fault;
        }
        IReadOnlyList<string> roles = Framework.RolesOf(call.FrameworkInfo);
        caller.RequireRoles(known is null ? roles : roles.Concat(Framework.RolesOf(known.Info)));
        return known switch
        {
            { IsRemoved: true } => $"Framework has been removed: {known.Stored.RemovedBecause}. Subscribe without an id",
            not null when known.Info.Principal != call.FrameworkInfo.Principal || !IsOwner(caller, known) =>
                "the framework has another principal",
            null when books.Frameworks.Count - _removed.Count >= MaxClients => $"the limit of {MaxClients} frameworks is reached",
            _ when books.Allocator.ClientCount - (known?.Clients.Count ?? 0) + roles.Count > MaxClients =>
                $"all frameworks together may have at most {MaxClients} roles",
            _ => null,
        };
    }

    /// <summary>
    /// Whether the caller may act as a framework. Users cannot take over each other's. One that subscribed without a login continues as the
    /// user that its principal names, or as an operator of the cluster. A loopback without logins may act as any.
    /// </summary>
    public static bool IsOwner(Caller caller, Framework framework) =>
        caller.Person is null
        || (framework.Stored.Login is { Length: > 0 } login
            ? caller.Name.Equals(login, StringComparison.OrdinalIgnoreCase)
            : caller.IsOperator || caller.Name.Equals(framework.Info.Principal, StringComparison.OrdinalIgnoreCase));

    private void Apply(Framework framework, Subscribe call, bool isNew)
    {
        framework.Info = call.FrameworkInfo;
        SetRoles(framework, Framework.RolesOf(framework.Info));
        framework.Suppressed.Clear();
        framework.Suppressed.UnionWith(call.SuppressedRoles);
        if (framework.Info.ToByteString() is var info && info != framework.Stored.Info)
        {
            Store(framework, new(framework.Stored) { Info = info });
        }
        Announce(framework, isNew);
    }

    private void SetRoles(Framework framework, IReadOnlyList<string> roles)
    {
        foreach (Client former in framework.Clients.Values.Where(client => !roles.Contains(client.Role)).ToList())
        {
            books.Rescind(former.Offers);
            books.Allocator.Remove(former);
            framework.Clients.Remove(former.Role);
        }
        foreach (string role in roles)
        {
            Client client = framework.Clients.GetValueOrDefault(role) ?? books.Allocator.AddClient(framework.Id, role);
            client.TakesGpus = framework.Info.Has(Capability.GpuResources);
            books.Allocator.Revive(framework.Clients[role] = client);
        }
        books.NeedsRound = true;
    }

    private void Disconnect(Framework framework, string? error)
    {
        if (framework.Stream is { } stream && error is not null)
        {
            Fail(stream, error);
        }
        framework.Stream?.End();
        framework.Stream = null;
        framework.Reconciling.Clear();
        framework.Unsent.Clear();
        books.Rescind(framework.Offers);
    }

    private void Store(Framework framework, StoredFramework stored)
    {
        framework.Stored = stored;
        books.Writes.Add(stored.CalculateSize() + 2_048, tx => Stored.Put(tx, KeyOf(framework), stored));
    }

    private void Forget(Framework framework)
    {
        books.Frameworks.Remove(framework.Id);
        foreach (LiveTask task in framework.Tasks.Values.Concat(framework.Retired))
        {
            task.IsRetired = true;
            tasks.Remove(task.Record.Stored);
        }
        books.Writes.Add(1_024, tx => Stored.Remove(tx, KeyOf(framework)));
    }

    private void Announce(Framework framework, bool isNew)
    {
        if (books.Watchers.Listen)
        {
            var change = new OperatorEvent.Types.FrameworkChanged { Framework = FrameworkView.Of(framework).ToMessage() };
            books.Watchers.Send(isNew
                ? new() { Type = OperatorEvent.Types.Type.FrameworkAdded, FrameworkAdded = change }
                : new() { Type = OperatorEvent.Types.Type.FrameworkUpdated, FrameworkUpdated = change });
        }
    }
}
