using System.Collections.Immutable;
using Skep.Kafka;
using Skep.Streams.Access;
using Skep.Streams.Metadata;
using Skep.Streams.Monitoring;
using Skep.Streams.Replication;
using Skep.Streams.Storage;
using Skep.V1;

namespace Skep.Streams.Managers;

/// <summary>Returns the refusal of a reassignment that may lose a log's first records; null for any other.</summary>
internal delegate Task<Outcome?> FirstRecordsCheck(PartitionId partition, ImmutableArray<int> target);

/// <summary>Handles Kafka's reassignment and election requests on the leading manager.</summary>
/// <param name="capacityOf">Returns a broker's disk capacity; null if it is not known.</param>
internal sealed class MoveCalls(
    Func<StreamsMetadata> metadata, Func<StreamsCommand, CancellationToken, Task<Outcome>> propose, Func<int, DiskCapacity?> capacityOf,
    AccessGuard guard)
{
    /// <summary>Makes the command that elects a partition's longest log; null if a live replica does not report its own.</summary>
    public Func<Guid, int, Task<StreamsCommand?>>? ElectLongest { get; init; }

    /// <summary>Returns the unassigned brokers that have later records of a partition than its replicas.</summary>
    public Func<StreamsMetadata, Topic, int, int[]> LeftOut { get; init; } = static (_, _, _) => [];

    /// <summary>Returns the check for one request. Its timeout starts now.</summary>
    public required Func<FirstRecordsCheck> StartFirstRecordsCheck { get; init; }

    /// <summary>Returns the problems of brokers and partitions.</summary>
    public Func<StreamsFindings>? Findings { get; init; }

    /// <summary>Handles a request; null if it belongs to another API.</summary>
    public async Task<ReadOnlyMemory<byte>?> HandleAsync(KafkaCall call)
    {
        const short No = KafkaError.ClusterAuthorizationFailed;
        bool May(StreamsOperation operation) =>
            guard.May(Call.CallerOf(call), operation, StreamsResource.Cluster, Acl.ClusterName);
        IKafkaStructure? response = call.ApiKey switch
        {
            ApiKeys.ElectLeaders when !May(StreamsOperation.Alter) =>
                new ElectLeadersResponse { ErrorCode = No, ReplicaElectionResults = [] },
            ApiKeys.AlterPartitionReassignments when !May(StreamsOperation.Alter) =>
                new AlterPartitionReassignmentsResponse { ErrorCode = No, Responses = [] },
            ApiKeys.ListPartitionReassignments when !May(StreamsOperation.Describe) =>
                new ListPartitionReassignmentsResponse { ErrorCode = No, Topics = [] },
            ApiKeys.ElectLeaders => await ElectAsync(Call.Read<ElectLeadersRequest>(call)),
            ApiKeys.AlterPartitionReassignments =>
                await MoveAsync(Call.Read<AlterPartitionReassignmentsRequest>(call)),
            ApiKeys.ListPartitionReassignments => List(Call.Read<ListPartitionReassignmentsRequest>(call), Call.CallerOf(call)),
            _ => null,
        };
        return response is null ? default(ReadOnlyMemory<byte>?) : Call.Write(response, (short)call.ApiVersion);
    }

    private async Task<ElectLeadersResponse> ElectAsync(ElectLeadersRequest request)
    {
        const sbyte Unclean = 1;
        bool isForAll = request.TopicPartitions is null;
        StreamsMetadata now = metadata();
        IEnumerable<ElectTopic> requested = request.TopicPartitions ?? now.Names.Select(
            n => new ElectTopic { Topic = n.Key, Partitions = [.. Enumerable.Range(0, now.Topics[n.Value].Partitions.Length)] });
        var results = new List<ElectedTopic>();
        foreach (ElectTopic topic in requested)
        {
            ElectedPartition[] partitions = await Task.WhenAll(topic.Partitions.Select(async p =>
            {
                Outcome outcome = await ElectAsync(topic.Topic, p, request.ElectionType == Unclean);
                return new ElectedPartition { PartitionId = p, ErrorCode = outcome.Error, ErrorMessage = outcome.Message };
            }));

            // A request for all partitions reports only those that needed an election.
            results.Add(new ElectedTopic
            {
                Topic = topic.Topic,
                PartitionResult = [.. partitions.Where(p => !isForAll || p.ErrorCode != KafkaError.ElectionNotNeeded)],
            });
        }

        return new ElectLeadersResponse { ReplicaElectionResults = [.. results.Where(static r => r.PartitionResult.Length > 0)] };
    }

    private async Task<Outcome> ElectAsync(string name, int index, bool isUnclean)
    {
        StreamsMetadata now = metadata();
        if (!isUnclean || ElectLongest is null || now.Level < StreamsLevel.Second || now.Find(name) is not { } topic
            || topic.Partitions.ElementAtOrDefault(index) is not { Leader: PartitionState.NoLeader } state
            || !state.Replicas.Any(now.IsAlive))
        {
            return await ProposeAsync(name, index, key => new StreamsCommand { Elect = new() { Partition = key, IsUnclean = isUnclean } });
        }

        if (await ElectLongest(topic.Id, index) is not { } command)
        {
            return new Outcome(KafkaError.EligibleLeadersNotAvailable, "a live replica has not reported where its log ends; try again");
        }

        if (LeftOut(now, topic, index) is [_, ..] leftOut)
        {
            return new Outcome(
                KafkaError.EligibleLeadersNotAvailable,
                $"broker {leftOut[0]} has later records than its replicas, but is not one of them. Add it first: swarmctl streams "
                    + $"reassign {name} --partition {index} --to {string.Join(',', state.Replicas.Concat(leftOut))}. "
                    + "To give those records up, stop that broker instead");
        }

        return await propose(command, default);
    }

    private async Task<AlterPartitionReassignmentsResponse> MoveAsync(AlterPartitionReassignmentsRequest request)
    {
        // All partitions share one wait for the brokers' reports, so that the response comes before the client gives up.
        FirstRecordsCheck check = StartFirstRecordsCheck();
        var results = new List<ReassignedTopic>();
        foreach (ReassignTopic topic in request.Topics)
        {
            results.Add(new ReassignedTopic
            {
                Name = topic.Name,
                Partitions = await Task.WhenAll(topic.Partitions.Select(async p =>
                {
                    Outcome outcome = await MoveAsync(topic.Name, p, request.AllowReplicationFactorChange, check);
                    return new ReassignedPartition { Index = p.Index, ErrorCode = outcome.Error, ErrorMessage = outcome.Message };
                })),
            });
        }

        return new AlterPartitionReassignmentsResponse
        {
            AllowReplicationFactorChange = request.AllowReplicationFactorChange,
            Responses = [.. results],
        };
    }

    private async Task<Outcome> MoveAsync(string topic, ReassignPartition requested, bool mayChangeCount, FirstRecordsCheck check)
    {
        PartitionState? state = metadata().Find(topic)?.Partitions.ElementAtOrDefault(requested.Index);
        if (requested.Replicas is { Length: 0 })
        {
            return new Outcome(KafkaError.InvalidReplicaAssignment, "expected at least one broker");
        }

        if (!mayChangeCount && state is not null && requested.Replicas is { } replicas && replicas.Length != state.ReplicationFactor)
        {
            return new Outcome(
                KafkaError.InvalidReplicationFactor,
                $"{replicas.Length} replicas: expected {state.ReplicationFactor}, since the request forbids a new replication factor");
        }

        // A request without replicas cancels the move in progress.
        var partition = new PartitionId(metadata().Find(topic)?.Id ?? Guid.Empty, requested.Index);
        ImmutableArray<int> target = requested.Replicas is null ? state?.Before ?? [] : [.. requested.Replicas];
        if (await check(partition, target) is { } refusal)
        {
            return refusal;
        }

        return await ProposeAsync(topic, requested.Index, key => new StreamsCommand
        {
            Move = new MovePartition { Partition = key, Target = { requested.Replicas ?? [] } },
        });
    }

    private async Task<Outcome> ProposeAsync(string topic, int index, Func<PartitionKey, StreamsCommand> command) =>
        metadata().Find(topic) is { } known
            ? await propose(command(new PartitionKey { Topic = Wire.Bytes(known.Id), Index = index }), default)
            : new Outcome(KafkaError.UnknownTopicOrPartition, $"there is no topic '{topic}'");

    private ListPartitionReassignmentsResponse List(ListPartitionReassignmentsRequest request, Caller caller)
    {
        StreamsMetadata now = metadata();
        IEnumerable<(Topic Topic, int Index)> requested = request.Topics is null
            ? now.Topics.Values.SelectMany(static t => t.Partitions.Select((_, i) => (t, i)))
            : request.Topics.SelectMany(t => now.Find(t.Name) is { } topic ? t.PartitionIndexes.Select(i => (topic, i)) : []);
        StreamsFindings? findings = Findings?.Invoke();
        IEnumerable<StreamsFinding>? found =
            now.Find(request.ExplainTopic) is { } wanted && guard.May(caller, StreamsOperation.Describe, StreamsResource.Topic, wanted.Name)
                ? findings?.OfTopic(wanted)
                : null;
        return new ListPartitionReassignmentsResponse
        {
            IsExplained = found is not null,
            Findings = [.. (found ?? []).Select(static f => new TopicFinding { Kind = f.Kind, Text = f.Text, IsResolved = f.IsResolved })],
            Topics =
            [
                .. requested.Where(static p => p.Topic.Partitions.ElementAtOrDefault(p.Index) is { IsMoving: true })
                    .GroupBy(static p => p.Topic, static p => p.Index)
                    .Select(static t => new OngoingTopic { Name = t.Key.Name, Partitions = [.. t.Select(i => Describe(t.Key, i))] }),
            ],
            Brokers = [.. now.Brokers.Values.Select(b => Describe(b, findings?.DiskFaultOf(b.Id) ?? ""))],
        };
    }

    private static OngoingReassignment Describe(Topic topic, int index)
    {
        PartitionState state = topic.Partitions[index];
        return new OngoingReassignment
        {
            Index = index,
            Replicas = [.. state.Replicas],
            AddingReplicas = [.. state.Target.Except(state.Before)],
            RemovingReplicas = [.. state.Replicas.Except(state.Target)],
            Reason = state.Reason,
        };
    }

    private BrokerState Describe(Broker broker, string diskFault)
    {
        DiskCapacity? capacity = capacityOf(broker.Id);
        return new BrokerState
        {
            Id = broker.Id,
            NodeId = broker.NodeId,
            Standing = $"{broker.Standing}",
            IsAlive = broker.Record.IsAlive,
            TotalBytes = capacity?.TotalBytes ?? -1,
            FreeBytes = capacity?.FreeBytes ?? -1,
            Rack = broker.Start.Rack,
            DiskFault = diskFault,
        };
    }
}
