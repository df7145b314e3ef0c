using Skep.Api;
using Skep.Streams.Groups;
using Skep.Streams.Metadata;
using Skep.V1;

namespace Skep.Streams.Managers;

/// <summary>Decides whether a broker may begin a session with the managers. Pure.</summary>
internal sealed class BrokerAdmission(StreamsMetadata metadata, CoordinatorState coordinator)
{
    /// <summary>Null if it may.</summary>
    /// <param name="isAllowed">Whether its node is a manager, or has an administrator's consent.</param>
    public string? WhyRefused(string nodeId, bool isAllowed, BrokerStart start)
    {
        // The id of a data directory proves nothing: every node's relay gets it.
        Broker? known = metadata.Brokers.Values.FirstOrDefault(b => b.NodeId == nodeId);
        if (known is null && metadata.Access.IsClosed && !isAllowed)
        {
            return "this worker is not allowed to become a broker, because access is closed and brokers bypass the ACLs. To allow it, "
                + $"run on a manager: swarmctl node update {nodeId} --label-add {StreamsLabel.Allowed}=true";
        }

        if (WhyTooOld(start.Level) is { } reason)
        {
            return $"{reason}: upgrade Skep on this node";
        }

        if (start.HasFailed)
        {
            return known is null ? "the broker's disk failed before it was registered" : null;
        }

        return known is null ? null : WhyNotOwnDirectory(known, Wire.Id(start.Folder));
    }

    private string? WhyTooOld(int level) => level switch
    {
        < StreamsLevel.Second when metadata.Defaults.Given.Count > 0 =>
            "this broker would ignore the cluster's streams defaults, and delete records too early",
        < StreamsLevel.Second when metadata.Topics.Values.Any(static t => t.Partitions.Any(static p => p.IsRecovering)) =>
            "the cluster was recovered, and this broker cannot report its logs for the elections",
        < StreamsLevel.Third when !metadata.Mirrors.ByName.IsEmpty => "this broker would accept writes to mirrored topics",
        < StreamsLevel.Third when !coordinator.Transactions.All.IsEmpty => "this broker would serve the records of aborted transactions",
        < StreamsLevel.Third when metadata.Topics.Values.Any(static t => t.Settings.Log.Compaction is not null) =>
            "this broker would delete the records of compacted topics",
        < StreamsLevel.Fourth when FindUseOfFourthLevel() is { } feature => $"the cluster uses {feature}, which this broker lacks",
        _ => null,
    };

    // What a broker of 0.3.0 would ignore or refuse; null if the cluster uses nothing of that kind.
    private string? FindUseOfFourthLevel() => metadata switch
    {
        { Quotas.ByEntity.IsEmpty: false } => "quotas",
        { Defaults: var defaults } when defaults.Given.Keys.FirstOrDefault(ClusterDefaults.NeedsFourthLevel) is { } name => name,
        { Topics: var topics } when topics.Values.Any(static t => t.IsReplaced || RestoreRules.IsStaged(t.Name)) => "restored topics",
        { Topics: var topics } when topics.Values.Any(static t => t.Partitions.Any(static p => p.MinNextOffset > 0)) => "skipped offsets",
        { Mirrors: var mirrors } when mirrors.ByName.Values.Any(static m => m.Spec.Source.AllowsPlainWithoutTls) => "--sasl-plain-insecure",
        _ when coordinator.Groups.Values.Any(static group => group.State?.AssignedMembers.Count > 0) => "group.protocol=consumer",
        _ when coordinator.Transactions.All.Values.Any(static id => id.Ended is not null || id.Open?.IsVersion2 == true) =>
            "transaction version 2",
        _ => null,
    };

    // The directory would count as empty: the node would lose its own partitions, and never serve those of the other broker.
    private string? WhyNotOwnDirectory(Broker known, Guid directory)
    {
        Broker? owner = metadata.Brokers.Values.FirstOrDefault(b => b.Record.Directory == directory && !b.Record.IsAlive);
        return owner is null || known.Record.Directory == directory
            ? null
            : $"this node is broker {known.Id}, but its --streams-dir belongs to broker {owner.Id}: start it with its own directory, "
                + "and give this one to a node that has never been a broker";
    }
}
