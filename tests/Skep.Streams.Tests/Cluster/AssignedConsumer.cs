using Skep.Kafka;
using Skep.Streams.Storage;

namespace Skep.Streams.Tests.Cluster;

/// <summary>
/// A member of the consumer protocol, in a process of its own. It takes a while to give partitions up, and drops them all when it has
/// had no response for a session.
/// </summary>
internal sealed class AssignedConsumer
{
    public const string Group = "billing";
    public const int SessionMs = 8_000;

    private readonly SimulatedCluster _cluster;
    private readonly SimulatedClient _client;
    private readonly ConsumerGroupHeartbeatRequest _subscription;
    private HashSet<PartitionId> _owned = [];
    private HashSet<PartitionId> _assigned = [];
    private TimeSpan _leaseEnd;
    private int? _leaveEpoch;

    public AssignedConsumer(SimulatedCluster cluster, ConsumerGroupHeartbeatRequest subscription, double lateShare = 0)
    {
        (_cluster, _subscription, Process) = (cluster, subscription, new SimulatedProcess(cluster.Scheduler, subscription.MemberId));
        _client = new(cluster, Process, () => 1 + cluster.Random.Next(cluster.Brokers.Length))
        {
            LateShare = lateShare,
            MayArriveLate = NamesAllItMayOwn,
        };
        Process.Run(() => Running = RunAsync());
    }

    public SimulatedProcess Process { get; }

    public Task Running { get; private set; } = Task.CompletedTask;

    public int Epoch { get; private set; }

    public short LastError { get; private set; }

    public IReadOnlySet<PartitionId> Owned => _cluster.Scheduler.Now < _leaseEnd && !Process.IsDead ? _owned : [];

    /// <param name="keepsPlace">Whether a static member intends to return.</param>
    public void Leave(bool keepsPlace = false) => _leaveEpoch = keepsPlace ? -2 : -1;

    private async Task RunAsync()
    {
        while (_leaveEpoch is null)
        {
            TimeSpan sent = _cluster.Scheduler.Now;
            ConsumerGroupHeartbeatResponse response = await SendAsync(Epoch);
            LastError = response.ErrorCode;
            if (response.ErrorCode != 0)
            {
                (_owned, Epoch) = ([], 0);
                await Task.Delay(TimeSpan.FromMilliseconds(200), Process.Time);
                continue;
            }

            (Epoch, _leaseEnd) = (response.MemberEpoch, sent + TimeSpan.FromMilliseconds(SessionMs));
            var assigned =
                response.Assignment?.TopicPartitions.SelectMany(
                    static t => t.Partitions.Select(i => new PartitionId(t.TopicId, i))).ToHashSet();
            _assigned = assigned ?? _assigned;
            await Task.Delay(assigned is null ? response.HeartbeatIntervalMs * TimeSpan.FromMilliseconds(1) : Busy(), Process.Time);
            _owned = assigned ?? _owned;
        }

        _owned = [];
        await SendAsync(_leaveEpoch.Value);
    }

    // Heartbeats have no sequence number. So Kafka too takes a late one that lacks a newer partition as that partition's revocation.
    private bool NamesAllItMayOwn(IKafkaStructure heartbeat) => !_owned.Union(_assigned).Except(
        ((ConsumerGroupHeartbeatRequest)heartbeat).TopicPartitions!.SelectMany(
            static topic => topic.Partitions.Select(index => new PartitionId(topic.TopicId, index)))).Any();

    private TimeSpan Busy() => _cluster.Scheduler.Between(1, 500);

    private Task<ConsumerGroupHeartbeatResponse> SendAsync(int epoch) => _client.RetryAsync<ConsumerGroupHeartbeatResponse>(
        version: 1,
        new ConsumerGroupHeartbeatRequest
        {
            GroupId = Group,
            MemberId = _subscription.MemberId,
            MemberEpoch = epoch,
            InstanceId = _subscription.InstanceId,
            RebalanceTimeoutMs = 300_000,
            SubscribedTopicNames = _subscription.SubscribedTopicNames,
            SubscribedTopicRegex = _subscription.SubscribedTopicRegex,
            ServerAssignor = _subscription.ServerAssignor,
            TopicPartitions = [.. _owned.GroupBy(static p => p.Topic, static p => p.Index)
                .Select(static topic => new OwnedTopic { TopicId = topic.Key, Partitions = [.. topic] })],
        },
        static response => response.ErrorCode);
}
