using Skep.Api;
using Skep.Identity.Keys;
using Skep.Manager.Loops;
using Skep.Manager.Scheduling;
using Skep.Store.Groups;

namespace Skep.Manager;

/// <summary>What the node, and the built-in services that run beside a manager, give to it.</summary>
public sealed class ManagerHostParts
{
    /// <summary>The node's network layer.</summary>
    public required ManagerTransport Transport { get; init; }

    /// <summary>The node's key file, which the manager locks and unlocks.</summary>
    public required NodeKeyFile Keys { get; init; }

    /// <summary>Where the blobs of the cluster's images are kept.</summary>
    public required string ImageDirectory { get; init; }

    /// <summary>Where this manager keeps the incidents that it cannot store.</summary>
    public required string IncidentFile { get; init; }

    /// <summary>Where this manager keeps the history of usage.</summary>
    public required string UsageFile { get; init; }

    /// <summary>The Raft groups of the built-in services, whose members must be the same as the managers.</summary>
    public required ServiceGroups Groups { get; init; }

    /// <summary>Where the scheduler shares what it knows about the nodes.</summary>
    public required SharedFleet Fleet { get; init; }

    /// <summary>Loops of the built-in services that run while this manager leads.</summary>
    public required IEnumerable<ManagerLoop> LeaderLoops { get; init; }

    /// <summary>The state of streams, for problems and autoscaling.</summary>
    public required StreamsFacts Streams { get; init; }

    /// <summary>Backs up and restores topics.</summary>
    public required IStreamsRecords Records { get; init; }

    /// <summary>The URL for the links in alerts; null if no manager serves the console.</summary>
    public required Func<string?> ConsoleUrl { get; init; }

    /// <summary>Collects the node's part of a bug report.</summary>
    public Func<CancellationToken, Task<V1.DiagnosticFile[]>>? Diagnose { get; init; }
}
