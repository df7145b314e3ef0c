using Docker.Swarmkit.V1;
using Microsoft.Extensions.Logging;
using Skep.Manager.Scheduling;
using Skep.Mesos;
using Skep.Mesos.Scheduler;
using Skep.Offers.Allocation;
using Skep.Offers.Holdings;
using Skep.Store;
using Skep.V1;

namespace Skep.Offers.Core;

/// <summary>How a leader serves frameworks.</summary>
/// <param name="Info">The master's info for frameworks. Its id differs for each leadership.</param>
/// <param name="IsServed">Whether this leader has a port for frameworks. Without one, failover timeouts do not run.</param>
/// <param name="AllowsRoot">Whether containers may run as root.</param>
/// <param name="RequiresLogin">Returns whether its port currently refuses frameworks that do not log in.</param>
internal sealed record MasterOptions(MasterInfo Info, bool IsServed, bool AllowsRoot, Func<bool> RequiresLogin);

/// <summary>The state that the parts of the master share.</summary>
internal sealed class Books(MasterOptions options, ClusterStore store, SharedFleet fleet, Random random, ILogger logger)
{
    public MasterOptions Options => options;

    /// <summary>For reads; changes go through <see cref="Writes"/>.</summary>
    public ClusterStore Store => store;

    public SharedFleet Fleet => fleet;

    public Random Random => random;

    public ILogger Logger => logger;

    /// <summary>The time for deadlines, which never goes back.</summary>
    public long NowMs { get; set; }

    /// <summary>The wall-clock time, for display.</summary>
    public DateTimeOffset Now { get; set; }

    /// <summary>Whether a framework has subscribed without a login, and cannot do so again.</summary>
    public bool IsLockedOut(Framework framework) => options.IsServed && framework.Stored.Login.Length == 0 && options.RequiresLogin();

    public Allocator Allocator { get; } = new(options.Info.Id, random);

    public PendingWrites Writes { get; } = new();

    public Watchers Watchers { get; } = new();

    /// <summary>By id, with the newest of those that were removed.</summary>
    public Dictionary<string, Framework> Frameworks { get; } = new(StringComparer.Ordinal);

    /// <summary>By id, which is also their id as Mesos's agents.</summary>
    public Dictionary<string, NodeBook> Nodes { get; } = new(StringComparer.Ordinal);

    /// <summary>By the cluster's id.</summary>
    public Dictionary<string, LiveTask> Tasks { get; } = new(StringComparer.Ordinal);

    public Dictionary<string, RoleSetting> Roles { get; } = new(StringComparer.Ordinal);

    public Network? HostNetwork { get; set; }

    /// <summary>The ports that services publish on all nodes.</summary>
    public PortSet IngressPorts { get; set; }

    /// <summary>Whether something has happened that may change who is offered what.</summary>
    public bool NeedsRound { get; set; }

    public long LaunchedTasks { get; set; }

    /// <summary>Rescinds offers, and notifies their frameworks.</summary>
    public void Rescind(IEnumerable<OpenOffer> offers)
    {
        foreach (OpenOffer offer in offers.ToList())
        {
            Allocator.Close(offer);
            SendRescind(offer);
        }
        NeedsRound = true;
    }

    public void SendRescind(OpenOffer offer) => Frameworks[offer.Client.FrameworkId].Send(
        new Event { Type = Event.Types.Type.Rescind, Rescind = new() { OfferId = MesosId.Of(offer.Id) } });

    /// <summary>An update that the master makes about a task that it does not have.</summary>
    public StatusUpdate OwnUpdate(MesosId task, MesosId? agent, RunState state, StatusReason reason, string message) => new()
    {
        TaskId = task,
        AgentId = agent,
        State = state,
        Source = StatusSource.SourceMaster,
        Reason = reason,
        Message = message,
        Timestamp = Now.ToUnixTimeMilliseconds() / 1000.0,
    };
}
