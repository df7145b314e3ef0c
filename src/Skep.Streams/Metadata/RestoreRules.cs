using Skep.Kafka;
using Skep.Streams.Access;
using Skep.Streams.Replication;
using Skep.V1;

namespace Skep.Streams.Metadata;

/// <summary>A restore fills topics under names that no client can use, and then renames them. Pure.</summary>
internal static class RestoreRules
{
    public static string StagedName(string name) => CallerPermissions.StagedTopicPrefix + name;

    public static string FinalName(string name) => IsStaged(name) ? name[CallerPermissions.StagedTopicPrefix.Length..] : name;

    public static bool IsStaged(string name) => CallerPermissions.IsStaged(StreamsResource.Topic, name);

    /// <summary>Changes all topics of the command, or none.</summary>
    public static Outcome Activate(StreamsMetadata now, ActivateTopics command, StreamsRecords changes)
    {
        if (command.Topics.Select(topic => Refusal(now, topic)).FirstOrDefault(static refusal => refusal is not null) is { } refused)
        {
            return refused;
        }

        foreach (ActivatedTopic activated in command.Topics)
        {
            // A new leader epoch makes the clients of the replaced topic refresh their metadata, and they accept only a higher one there.
            int epochs = 1;
            if (now.Find(activated.Topic.Name) is { } replaced)
            {
                changes.Records.Add((replaced with { Name = activated.ReplacedName, IsReplaced = true }).ToRecord());
                CopyDenials(now.Access, replaced.Name, activated.ReplacedName, changes);
                RaiseEpochs(replaced, by: 1, minNextOffset: 0, changes);
                epochs += replaced.Partitions.Max(static state => state.LeaderEpoch) + 1;
            }

            changes.Records.Add(new StreamsRecord { Topic = activated.Topic });
            CopyDenials(now.Access, activated.OriginalName, activated.Topic.Name, changes);
            RaiseEpochs(now.Find(Wire.Id(activated.Topic.Id))!, epochs, activated.MinNextOffset, changes);
        }

        return default;
    }

    /// <summary>Why a restore cannot give a topic this name; null if it can.</summary>
    public static Outcome? Refusal(StreamsMetadata now, string name, bool replaces)
    {
        if (now.Find(name) is not { } existing)
        {
            return TopicName.RefusalForClients(now, name);
        }

        if (now.Mirrors.WriteRefusal(existing) is { } mirrored)
        {
            return new Outcome(KafkaError.InvalidRequest, mirrored);
        }

        return replaces ? null : new Outcome(
            KafkaError.TopicAlreadyExists,
            $"topic {name} exists: add --replace, which keeps its records, or --prefix, or list other topics");
    }

    private static Outcome? Refusal(StreamsMetadata now, ActivatedTopic activated)
    {
        if (now.Find(Wire.Id(activated.Topic.Id)) is not { } staged || !IsStaged(staged.Name))
        {
            return new Outcome(KafkaError.UnknownTopicOrPartition, $"the restored copy of {activated.Topic.Name} was deleted");
        }

        bool replaces = activated.ReplacedName.Length > 0;
        return Refusal(now, activated.Topic.Name, replaces) ?? (replaces ? TopicName.Refusal(now, activated.ReplacedName) : null);
    }

    // A user who may read all topics but one must not get its records under another name.
    private static void CopyDenials(AccessState access, string from, string to, StreamsRecords changes)
    {
        IEnumerable<Acl> copies = access.Acls
            .Where(acl => acl.IsDenial && acl.IsFor(StreamsResource.Topic, from) && !acl.IsFor(StreamsResource.Topic, to))
            .Select(acl => acl with { Name = to, IsPrefix = false });
        changes.Records.AddRange(copies.Distinct().Except(access.Acls).Select(static acl => AccessRecords.RecordOf(acl, isRemoved: false)));
    }

    private static void RaiseEpochs(Topic topic, int by, long minNextOffset, StreamsRecords changes)
    {
        foreach ((int index, PartitionState state) in topic.Partitions.Index())
        {
            changes.Records.Add(topic.ToRecord(index, state with
            {
                LeaderEpoch = state.LeaderEpoch + by,
                Version = state.Version + 1,
                MinNextOffset = Math.Max(state.MinNextOffset, minNextOffset),
            }));
        }
    }
}
