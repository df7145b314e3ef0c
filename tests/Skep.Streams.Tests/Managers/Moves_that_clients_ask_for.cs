using Microsoft.Extensions.Logging.Abstractions;
using Skep.Kafka;
using Skep.Streams.Access;
using Skep.Streams.Managers;
using Skep.Streams.Metadata;
using Skep.Streams.Storage;
using Skep.Streams.Tests.Metadata;
using Skep.V1;

namespace Skep.Streams.Tests.Managers;

/// <summary>Kafka's calls that move partitions and elect leaders.</summary>
public sealed class Moves_that_clients_ask_for
{
    private readonly ManagersAtWork _managers = new();
    private readonly BrokerReports _reports = new();
    private readonly MoveCalls _calls;
    private int _startedChecks;

    public Moves_that_clients_ask_for()
    {
        _managers.StartBrokers(4);
        _managers.Create("a", 1, [1, 2], [2, 3]);
        _calls = new MoveCalls(
            () => _managers.State, (command, _) => Task.FromResult(_managers.Do(command)), static _ => new DiskCapacity(100, 40),
            new AccessGuard(() => _managers.State.Access, TimeProvider.System, NullLogger.Instance))
        {
            StartFirstRecordsCheck = () =>
            {
                _startedChecks++;
                var guard = new FirstRecordsGuard(_reports, new StartComparisonGuard(_reports));
                return (partition, target) => Task.FromResult(guard.Refusal(_managers.State, partition, target));
            },
        };
    }

    [Fact]
    public async Task Are_listed_until_they_end()
    {
        Assert.Equal(0, await Move([4, 2]));

        ListPartitionReassignmentsResponse listed = await List();
        OngoingReassignment move = Assert.Single(Assert.Single(listed.Topics).Partitions);
        Assert.Equal((0, 4, 1), (move.Index, Assert.Single(move.AddingReplicas), Assert.Single(move.RemovingReplicas)));
        Assert.Equal([1, 2, 4], move.Replicas.Order());
        Assert.Equal((4, 40L), (listed.Brokers.Length, listed.Brokers[0].FreeBytes));
        _managers.ChangeInSync(1, 0, 1, 2, 4);
        Assert.Empty((await List()).Topics);
    }

    [Fact]
    public async Task Are_cancelled_without_brokers()
    {
        await Move([3, 4]);

        Assert.Equal(0, await Move(null));
        Assert.Equal(KafkaError.NoReassignmentInProgress, await Move(null));
        Assert.Equal([1, 2], _managers.Partition(1).Replicas);
    }

    [Fact]
    public async Task Are_not_canceled_if_only_a_new_replica_has_the_first_records()
    {
        await Move([1, 3, 4]);
        _managers.ChangeInSync(1, 0, 1, 2, 3);
        var partition = new PartitionKey { Topic = Wire.Bytes(_managers.State.Find("a")!.Id), Index = 0 };
        Report(1, new BrokerFault { Kind = BrokerFault.Types.Kind.MissingFirstRecords, Partition = partition, Peer = 3 });

        Assert.Equal(KafkaError.InvalidReplicaAssignment, await Move(null));
        Assert.Contains(3, _managers.Partition(1).Replicas);
    }

    [Fact]
    public async Task Remove_replicas_only_after_the_remaining_broker_has_reported_in_its_present_run()
    {
        Assert.Equal(KafkaError.RequestTimedOut, await Move([1]));
        _reports.Put(1, _managers.State.Brokers[1].Record.Epoch - 1, new BrokerDisk());
        Assert.Equal(KafkaError.RequestTimedOut, await Move([1]));

        Report(1);

        Assert.Equal(0, await Move([1]));
    }

    [Fact]
    public async Task Remove_the_leader_only_after_a_remaining_broker_was_upgraded()
    {
        RestartBroker2(StreamsLevel.Third);
        Assert.Equal(KafkaError.InvalidReplicaAssignment, await Move([2]));
        Assert.Equal([1, 2], _managers.Partition(1).Replicas);

        RestartBroker2(StreamsLevel.Fourth);

        Assert.Equal(0, await Move([2]));
    }

    [Fact]
    public async Task Are_canceled_although_the_original_replicas_are_down()
    {
        await Move([3, 4]);
        _managers.ChangeInSync(1, 0, 1, 2, 3);
        _managers.Miss(1);
        _managers.Miss(2);

        Assert.Equal(0, await Move(null));
    }

    [Fact]
    public async Task Share_one_wait_for_reports_if_they_are_in_one_request()
    {
        _managers.Create("b", 2, [1, 2]);
        ReassignTopic Shrunk(string name) => new() { Name = name, Partitions = [new ReassignPartition { Index = 0, Replicas = [1] }] };
        var request = new AlterPartitionReassignmentsRequest { AllowReplicationFactorChange = true, Topics = [Shrunk("a"), Shrunk("b")] };

        AlterPartitionReassignmentsResponse response =
            await RequestFetch<AlterPartitionReassignmentsRequest, AlterPartitionReassignmentsResponse>(45, 1, request);

        Assert.Equal([KafkaError.RequestTimedOut, KafkaError.RequestTimedOut], response.Responses.Select(t => t.Partitions[0].ErrorCode));
        Assert.Equal(1, _startedChecks);
    }

    [Fact]
    public async Task Are_refused_where_they_cannot_be()
    {
        Assert.Equal(KafkaError.InvalidReplicaAssignment, await Move([]));
        Assert.Equal(KafkaError.InvalidReplicaAssignment, await Move([1, 1]));
        Assert.Equal(KafkaError.UnknownTopicOrPartition, await Move([1], partition: 7));
        Assert.Equal(KafkaError.UnknownTopicOrPartition, await Move([1], topic: "b"));
        Assert.Equal(KafkaError.InvalidReplicationFactor, await Move([1, 2, 3], mayChangeCount: false));
    }

    [Fact]
    public async Task Give_all_partitions_their_preferred_leaders_back()
    {
        _managers.Miss(1);
        _managers.Start("node 1", 1, _managers.EpochOf(1));
        _managers.Serve(1);
        _managers.ChangeInSync(1, 0, 1, 2);

        var request = new ElectLeadersRequest();
        ElectLeadersResponse answer = await RequestFetch<ElectLeadersRequest, ElectLeadersResponse>(43, 2, request);

        Assert.Equal((0, 0), Assert.Single(Assert.Single(answer.ReplicaElectionResults).PartitionResult) is var p
            ? (p.PartitionId, p.ErrorCode) : default);
        Assert.Equal(1, _managers.Partition(1).Leader);
    }

    private void RestartBroker2(int level)
    {
        _managers.Miss(2);
        var start = new BrokerStart { Folder = Wire.Bytes(ManagersAtWork.Id(2)), FolderEpoch = _managers.EpochOf(2), Level = level };
        _managers.Do(new StreamsCommand { StartBroker = new StartBroker { NodeId = "node 2", Start = start } });
        _managers.Serve(2);
        _managers.ChangeInSync(1, 0, 1, 2);
        Report(2);
    }

    private void Report(int broker, params BrokerFault[] faults) =>
        _reports.Put(broker, _managers.State.Brokers[broker].Record.Epoch, new BrokerDisk { Faults = { faults } });

    private Task<ListPartitionReassignmentsResponse> List() =>
        RequestFetch<ListPartitionReassignmentsRequest, ListPartitionReassignmentsResponse>(46, 0, new ListPartitionReassignmentsRequest());

    private async Task<short> Move(int[]? brokers, int partition = 0, string topic = "a", bool mayChangeCount = true)
    {
        var request = new AlterPartitionReassignmentsRequest
        {
            AllowReplicationFactorChange = mayChangeCount,
            Topics = [new ReassignTopic { Name = topic, Partitions = [new ReassignPartition { Index = partition, Replicas = brokers }] }],
        };
        return (await RequestFetch<AlterPartitionReassignmentsRequest, AlterPartitionReassignmentsResponse>(45, 1, request))
            .Responses[0].Partitions[0].ErrorCode;
    }

    private async Task<TResponse> RequestFetch<TRequest, TResponse>(int api, short version, TRequest request)
        where TRequest : IKafkaStructure
        where TResponse : IKafkaMessage<TResponse>
    {
        ReadOnlyMemory<byte>? answer = await _calls.HandleAsync(new KafkaCall
        {
            ApiKey = api,
            ApiVersion = version,
            Body = Google.Protobuf.ByteString.CopyFrom(Call.Write(request, version).Span),
        });
        var reader = new KafkaReader(answer!.Value);
        return TResponse.Read(ref reader, version);
    }
}
