using Skep.Mesos;
using Skep.Mesos.Scheduler;
using Skep.Offers.Allocation;
using Skep.Offers.Holdings;
using Skep.Offers.Tasks;
using Skep.Scheduling;
using Skep.Specs;
using Skep.V1;

namespace Skep.Offers.Core;

/// <summary>A framework as the leader knows it.</summary>
internal sealed class Framework(StoredFramework stored, FrameworkInfo info)
{
    public string Id => Info.Id.Value;

    /// <summary>What outlives a leader. It is replaced, never changed.</summary>
    public StoredFramework Stored { get; set; } = stored;

    /// <summary>It is replaced, never changed.</summary>
    public FrameworkInfo Info { get; set; } = info;

    public bool IsRemoved => Stored.RemovedAt is not null;

    /// <summary>Null while it is not subscribed.</summary>
    public EventStream? Stream { get; set; }

    /// <summary>Whether it has not subscribed at this leader yet.</summary>
    public bool IsRecovered { get; set; }

    /// <summary>When it is removed unless it subscribes again.</summary>
    public long EndsAtMs { get; set; } = long.MaxValue;

    /// <summary>Its roles, by name.</summary>
    public Dictionary<string, Client> Clients { get; } = new(StringComparer.Ordinal);

    public HashSet<string> Suppressed { get; } = new(StringComparer.Ordinal);

    /// <summary>What its tasks hold, by role.</summary>
    public Dictionary<string, Quantities> Used { get; } = new(StringComparer.Ordinal);

    /// <summary>The tasks that are not retired, by the ids that the framework gave them.</summary>
    public Dictionary<string, LiveTask> Tasks { get; } = new(StringComparer.Ordinal);

    /// <summary>The newest retired tasks, the oldest first.</summary>
    public Queue<LiveTask> Retired { get; } = new();

    /// <summary>Tasks that may have an update to send.</summary>
    public Queue<LiveTask> Due { get; } = new();

    /// <summary>Offers of the last round for which its stream has had no capacity yet.</summary>
    public Queue<OpenOffer> Unsent { get; set; } = new();

    /// <summary>Tasks that it has requested reconciliation for.</summary>
    public Queue<TaskOnAgent> Reconciling { get; } = new();

    /// <summary>The number of its newest task, which is that task's slot.</summary>
    public ulong LastSlot { get; set; }

    public IEnumerable<OpenOffer> Offers => Clients.Values.SelectMany(static client => client.Offers);

    public static IReadOnlyList<string> RolesOf(FrameworkInfo info) =>
        info.Has(Capability.MultiRole) ? info.Roles : [info.HasRole ? info.Role : RolePaths.OfFrameworks];

    public void Send(Event message) => Stream?.Send(message);

    public void Send(StatusUpdate status) => Send(new Event { Type = Event.Types.Type.Update, Update = new() { Status = status } });
}

/// <summary>A task, and which of its updates the framework has received.</summary>
internal sealed class LiveTask(Framework framework, TaskRecord record)
{
    public Framework Framework => framework;

    public TaskRecord Record { get; set; } = record;

    /// <summary>What is counted for it on its node and for its framework.</summary>
    public (Bundle OnNode, Quantities ForShare) Counted { get; set; } = (Bundle.Empty, default);

    /// <summary>The last state that the framework has acknowledged, or that the master has sent.</summary>
    public RunState Delivered { get; set; } = RunState.TaskStaging;

    /// <summary>Whether an earlier leader launched it. Which of its updates were acknowledged is then unknown.</summary>
    public bool IsRecovered { get; init; }

    /// <summary>The update that waits for its acknowledgement.</summary>
    public StatusUpdate? Unacknowledged { get; set; }

    public long ResendAtMs { get; set; }

    public long ResendPauseMs { get; set; }

    public bool IsDue { get; set; }

    public bool IsRetired { get; set; }
}
