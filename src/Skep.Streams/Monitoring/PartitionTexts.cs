using Skep.Streams.Metadata;
using Skep.Streams.Replication;
using Skep.V1;

namespace Skep.Streams.Monitoring;

/// <summary>Describes the problem of an unhealthy partition, and what to do about it.</summary>
internal static class PartitionTexts
{
    /// <summary>The rest of a sentence that begins with the partition.</summary>
    public static string Of(StreamsMetadata metadata, Topic topic, int index, ElectionRisk risk)
    {
        PartitionState state = topic.Partitions[index];
        if (state.Leader == PartitionState.NoLeader && topic.IsReplaced)
        {
            return "has no leader. A restore has replaced this topic, so unless you need its earlier records, delete it: "
                + $"swarmctl streams delete {topic.Name}";
        }

        if (state.Leader == PartitionState.NoLeader && risk.WasReassigned)
        {
            return $"has no leader: {AfterUnknownMove(metadata, topic, index)}";
        }

        if (risk.Salvaged is { } salvaged && state.InSync.IsEmpty && EligibleReplicas.NeedsLongestLog(state, metadata.IsAlive))
        {
            return $"has no leader: broker {salvaged.Broker} has the longest log, but has salvaged it, and may lack earlier records that "
                + $"another replica has. To give up those before offset {salvaged.Start}, run swarmctl streams elect {topic.Name} "
                + $"--partition {index} --unclean. To keep them, stop broker {salvaged.Broker}, and then run that command: the log then "
                + $"ends at offset {salvaged.NextLongestEnd} instead of {salvaged.End}";
        }

        if (state.Leader == PartitionState.NoLeader)
        {
            return $"has no leader: {WhoCanLead(metadata, state)} {LastResort(metadata, topic, index)}";
        }

        int[] missing = [.. (state.IsMoving ? state.Before : state.Replicas).Except(state.InSync)];
        string inSync = $"{state.InSync.Length} of {state.ReplicationFactor} replicas are in sync";
        int[] down = [.. missing.Where(r => !metadata.IsAlive(r))];
        string advice = down.Where(r => !IsRemoved(metadata, r)).ToArray() switch
        {
            [_, ..] startable => $"Start {Brokers(startable)}.",
            _ when down.Length > 0 => $"Its replicas on removed nodes ({Brokers(down)}) move to other brokers; add some if none is free.",
            _ => $"It waits for {Brokers(missing)} to catch up.",
        };
        return state.HasEnoughInSync(topic.MinInSync(index))
            ? $"is under-replicated: {inSync}. {advice}"
            : $"rejects writes with acks=all: {inSync}, and min.insync.replicas is {topic.MinInSync(index)}. {advice}";
    }

    private static string WhoCanLead(StreamsMetadata metadata, PartitionState state)
    {
        // After a restore, the removed nodes are the former managers. With their state, they would run the old cluster again.
        int[] holders = [.. state.InSync.Union(state.Eligible).Order()];
        int[] complete = [.. holders.Where(id => !IsRemoved(metadata, id))];
        if (holders.Length > 0 && complete.Length == 0)
        {
            return $"its records are on removed nodes ({Brokers(holders)}). Join such a machine with a new state directory and its "
                + "previous --streams-dir. Keep the old state directory: by default, the records are in its directory streams. "
                + "Or restore a backup with swarmctl streams restore --replace.";
        }

        return complete switch
        {
            [var only] => $"only broker {only} is known to have all acknowledged records, and it is down. Start it.",
            [_, ..] => $"{Brokers(complete)} have all acknowledged records, and they are down. Start any one of them.",
            _ when state.IsRecovering && metadata.Level < StreamsLevel.Second =>
                "the cluster was recovered, and Skep 0.2.0 cannot compare logs. Upgrade all nodes before an election.",
            _ when state.Suspect.IsEmpty => "the last in-sync replica came back without its data, so no replica is known to be complete.",
            _ when EligibleReplicas.EmptyAfterRecovery(state).ToArray() is [_, ..] empty =>
                $"{Brokers(empty)} came back without its records after the cluster was recovered, so no replica is known to be complete.",
            _ when state.IsRecovering =>
                "the cluster was recovered, so its replicas compare their logs. The one with the longest log is elected "
                + $"{WhenSuspectsAreUp(metadata, state)} "
                + OtherAwaitedBrokers(metadata, state)
                + "Keep the old state directory of a former manager: by default, the records are in its directory streams.",
            _ => $"{Brokers([.. state.Suspect])} may have lost the last records. The one with the longest log is elected "
                + WhenSuspectsAreUp(metadata, state),
        };
    }

    private static string WhenSuspectsAreUp(StreamsMetadata metadata, PartitionState state)
    {
        int[] down = [.. state.Suspect.Where(r => !metadata.IsAlive(r))];
        int[] removed = [.. down.Where(r => IsRemoved(metadata, r))];
        int[] startable = [.. down.Except(removed)];
        List<string> steps = [];
        if (startable.Length > 0)
        {
            steps.Add($"start {Brokers(startable)}");
        }

        if (removed.Length > 0)
        {
            steps.Add($"join each removed node ({Brokers(removed)}) with a new state directory and its previous --streams-dir");
        }

        return steps.Count == 0 ? "as soon as they have reported." : $"once all of them are up: {string.Join(", and ", steps)}.";
    }

    private static string OtherAwaitedBrokers(StreamsMetadata metadata, PartitionState state)
    {
        int[] down = [.. metadata.Brokers.Keys.Except(state.Suspect).Where(id => !metadata.IsAlive(id) && !IsRemoved(metadata, id))];
        return down.Length == 0
            ? ""
            : $"It may have been reassigned since, so it also waits for {Brokers(down)}: start each, or remove its node if it is lost. ";
    }

    private static string LastResort(StreamsMetadata metadata, Topic topic, int index) =>
        topic.Partitions[index] is { Replicas.Length: 1 } state && NeedsStart(metadata, state)
            ? "There is no other replica. If that machine is lost, restore a backup with swarmctl streams restore --replace. Without a "
                + "backup, assign the partition to another broker with swarmctl streams reassign, and start it empty: "
                + $"swarmctl streams elect {topic.Name} --partition {index} --unclean"
            : IfReassigned(topic.Partitions[index]) + Unclean(metadata, topic, index) + IfLost(metadata, topic, index);

    private static string IfReassigned(PartitionState state) => state.IsRecovering
        ? "If it may have been reassigned since the recovered state, assign it to every broker that may have it before any election. "
        : "";

    // It names no brokers for the reassignment: those that joined after the recovered state are unknown until they rejoin.
    private static string AfterUnknownMove(StreamsMetadata metadata, Topic topic, int index)
    {
        int[] down = [.. metadata.Brokers.Keys.Where(id => !metadata.IsAlive(id))];
        string start = down.Length > 0 ? $"First start or rejoin {Brokers(down)}, and" : "First rejoin";
        return "it was reassigned after the state that the cluster was recovered from, so other brokers may have later records. "
            + $"{start} any broker that swarmctl streams brokers does not list. Assign it to every broker that may have it: "
            + $"swarmctl streams reassign {topic.Name} --partition {index} --to BROKERS. Only then elect the longest log, which loses the "
            + $"records of any broker that was left out: swarmctl streams elect {topic.Name} --partition {index} --unclean. Afterward, "
            + "assign it to the brokers that should keep it";
    }

    private static string Unclean(StreamsMetadata metadata, Topic topic, int index) =>
        $"As a last resort, {(NeedsStart(metadata, topic.Partitions[index]) ? "start any broker with a replica, and " : "")}elect "
        + (metadata.Level >= StreamsLevel.Second ? "the live replica with the longest log" : "the first live replica")
        + $" and lose the records that it lacks: swarmctl streams elect {topic.Name} --partition {index} --unclean";

    private static string IfLost(StreamsMetadata metadata, Topic topic, int index) => topic.Partitions[index].Replicas.Any(metadata.IsAlive)
        ? ""
        : ". If those machines are lost, restore a backup with swarmctl streams restore --replace. Without a backup, assign the partition "
            + "to other brokers with swarmctl streams reassign before that election; it then starts empty";

    private static bool NeedsStart(StreamsMetadata metadata, PartitionState state) =>
        !state.Replicas.Any(metadata.IsAlive) && !state.Replicas.All(id => IsRemoved(metadata, id));

    private static bool IsRemoved(StreamsMetadata metadata, int broker) =>
        metadata.Brokers.GetValueOrDefault(broker)?.Standing == BrokerStanding.Removed;

    private static string Brokers(int[] ids) => ids.Length == 1 ? $"broker {ids[0]}" : $"the brokers {string.Join(", ", ids)}";
}
