namespace Skep.Streams.Tests.Simulation;

/// <summary>Mistakes that the simulated brokers and managers can make around the rules. The simulation must find each of them.</summary>
public enum Mistake
{
    None,

    /// <summary>A follower says that it has on disk what it has only written.</summary>
    FollowerDoesNotSync,

    /// <summary>A leader counts as on disk what it has only written.</summary>
    LeaderDoesNotSync,

    /// <summary>A follower cuts its log at the high watermark that it knows, as Kafka did before KIP-101.</summary>
    CutAtHighWatermark,

    /// <summary>A leader takes every follower's log for a part of its own.</summary>
    DivergingLogsKept,

    /// <summary>A follower acts on responses to old requests.</summary>
    LateAnswersTaken,

    /// <summary>The managers change the in-sync replicas whatever version the leader knows.</summary>
    VersionIgnored,

    /// <summary>A broker keeps its place in the in-sync replicas with an empty or older directory.</summary>
    LostDataIgnored,

    /// <summary>Any replica may lead, as with Kafka's unclean elections.</summary>
    AnyReplicaLeads,

    /// <summary>A replica that has asked to come in does not count before the managers have responded.</summary>
    NewMembersNotCounted,

    /// <summary>Writes are acknowledged while too few replicas are in sync.</summary>
    SmallSetAcknowledges,

    /// <summary>Readers get records before these are committed.</summary>
    UncommittedRecordsRead,

    /// <summary>A move ends when the first of the wanted replicas is in sync, and all of them count as such.</summary>
    MovesEndEarly,
}
