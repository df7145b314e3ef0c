using System.Collections.Immutable;
using System.Globalization;
using Skep.Streams.Managers;
using Skep.Streams.Metadata;
using Skep.Streams.Replication;
using Skep.Streams.Storage;
using Skep.Streams.Tests.Metadata;
using Skep.V1;

namespace Skep.Streams.Tests.Managers;

/// <summary>Which partitions the managers move by themselves.</summary>
public sealed class Partitions_that_are_spread
{
    private static readonly DiskCapacity Ample = new(TotalBytes: 1000, FreeBytes: 900);

    private readonly ManagersAtWork _managers = new();
    private readonly Dictionary<int, BrokerView> _views = [];

    [Theory]
    [InlineData(BrokerStanding.Drained)]
    [InlineData(BrokerStanding.Removed)]
    [InlineData(BrokerStanding.Lost)]
    public void Leave_a_broker_that_is_not_to_have_any(BrokerStanding standing)
    {
        _managers.StartBrokers(4);
        _managers.Create("1", 1, [1, 2, 3], [2, 3, 4], [3, 4, 1]);
        if (standing == BrokerStanding.Lost)
        {
            _managers.Miss(1);
        }
        Stand(1, standing);
        Settle();

        Assert.Equal([0, 3, 3, 3], Copies());
        Assert.Equal([0, 1, 1, 1], Leaders());
        AssertInSync();
    }

    [Fact]
    public void Go_to_a_new_broker()
    {
        _managers.StartBrokers(3);
        int[][] partitions = [.. Enumerable.Range(0, 12).Select(static i => (int[])[1 + (i % 3), 1 + ((i + 1) % 3), 1 + ((i + 2) % 3)])];
        _managers.Create("1", 1, partitions);
        _managers.Start("node 4", 4);
        _managers.Serve(4);
        Settle();

        Assert.Equal([9, 9, 9, 9], Copies());
        Assert.Equal([3, 3, 3, 3], Leaders());
    }

    [Fact]
    public void Move_a_few_at_a_time()
    {
        _managers.StartBrokers(3);
        _managers.Create("1", 1, [.. Enumerable.Repeat<int[]>([1, 2], 100)]);

        Assert.Equal(Balancer.MaxConcurrent, Next().Count);
    }

    [Fact]
    public void Stay_on_a_drained_broker_that_nobody_can_replace_and_are_led_by_others()
    {
        _managers.StartBrokers(3);
        _managers.Create("1", 1, [1, 2, 3], [1, 3, 2]);
        Stand(1, BrokerStanding.Drained);
        Settle();

        Assert.Equal([2, 2, 2], Copies());
        Assert.Equal([0, 1, 1], Leaders());
    }

    [Fact]
    public void Do_not_go_to_a_broker_whose_disk_lacks_space_or_that_has_just_come()
    {
        _managers.StartBrokers(5);
        _managers.Create("1", 1, [1, 2], [2, 1], [1, 2], [2, 1]);
        See(3, new BrokerView(IsSteady: true, IsGone: false, Ample with { FreeBytes = 150 }));
        See(4, new BrokerView(IsSteady: false, IsGone: false, Ample));
        See(5, new BrokerView(IsSteady: true, IsGone: false, null));

        Assert.Empty(Next(size: 60));
        See(3, new BrokerView(IsSteady: true, IsGone: false, Ample));
        Assert.Contains(Next(size: 60), static c => c.Move.Target.Contains(3));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Go_elsewhere_when_their_target_has_died_or_run_full(bool hasDied)
    {
        _managers.StartBrokers(5);
        _managers.Create("1", 1, [1, 2, 3]);
        Stand(3, BrokerStanding.Drained);
        _managers.Move(1, 1, 2, 4);
        if (hasDied)
        {
            _managers.Miss(4);
        }
        Assert.Empty(Next());
        BrokerView failed = new(IsSteady: true, hasDied, hasDied ? Ample : Ample with { FreeBytes = 10 });
        See(4, failed);
        StreamsCommand elsewhere = Assert.Single(Next());
        Assert.Equal([1, 2, 5], elsewhere.Move.Target);

        _managers.Do(elsewhere);
        _managers.Miss(5);
        See(5, failed);
        _managers.Do(Assert.Single(Next()));
        Assert.Equal([1, 2, 3], _managers.Partition(1).Replicas);
        Assert.Empty(Next());
    }

    [Fact]
    public void Are_not_held_up_by_moves_that_cannot_be_redirected_without_losing_records()
    {
        _managers.StartBrokers(5);
        _managers.Create("1", 1, [.. Enumerable.Repeat<int[]>([1, 2], Balancer.MaxConcurrent + 1)]);
        for (int index = 0; index <= Balancer.MaxConcurrent; index++)
        {
            var partition = new PartitionKey { Topic = Wire.Bytes(_managers.State.Find("1")!.Id), Index = index };
            _managers.Do(new StreamsCommand { Move = new MovePartition { Partition = partition, Target = { 1, 4 } } });
        }
        _managers.Miss(4);
        See(4, new BrokerView(IsSteady: false, IsGone: true, Ample));
        Array.ForEach([2, 3], broker => See(broker, new BrokerView(IsSteady: false, IsGone: false, Ample)));

        IReadOnlyList<StreamsCommand> commands = Next(losesRecords: static (partition, _) => partition.Index < Balancer.MaxConcurrent);

        Assert.Equal(Balancer.MaxConcurrent, Assert.Single(commands).Move.Partition.Index);
    }

    [Fact]
    public void Have_replicas_in_as_many_racks_as_there_are()
    {
        _managers.StartBrokers(4, static b => b < 3 ? "east" : "west");
        _managers.Create("1", 1, [1, 2], [2, 1], [1, 2], [2, 1]);
        Settle();

        Assert.Equal([2, 2, 2, 2], Copies());
        Assert.All(_managers.State.Find("1")!.Partitions, static p => Assert.Single(p.Replicas, static r => r < 3));
    }

    /// <summary>Nothing is moved to and fro: each run ends, and then there is nothing to do.</summary>
    [Fact]
    public void Come_to_rest_evenly_spread_whatever_happens_to_brokers()
    {
        foreach (int seed in Seeds.Take(200))
        {
            new Partitions_that_are_spread().Run(new Random(seed), seed);
        }
    }

    private void Run(Random random, int seed)
    {
        int brokers = random.Next(3, 8), racks = random.Next(1, 4);
        _managers.StartBrokers(brokers, b => $"{b % racks}");
        int replicas = random.Next(1, 4);
        for (byte topic = 1; topic < 4; topic++)
        {
            int[][] partitions = [.. Enumerable.Range(0, random.Next(1, 30)).Select(
                _ => Enumerable.Range(1, brokers).OrderBy(_ => random.Next()).Take(replicas).ToArray())];
            _managers.Create($"{topic}", topic, partitions);
        }
        for (int fault = random.Next(3); fault > 0; fault--)
        {
            Stand(random.Next(1, brokers + 1), (BrokerStanding)random.Next(3));
            Next().ToList().ForEach(c => _managers.Do(c));
        }
        Settle();

        int[] able = [.. _managers.State.Brokers.Values.Where(static b => b.AcceptsReplicas).Select(static b => b.Id)];
        if (able.Length >= replicas)
        {
            Assert.Equal(0, Copies().Where((_, i) => !able.Contains(i + 1)).Sum());
        }
        if (racks == 1)
        {
            int[] copies = [.. Copies().Where((_, i) => able.Contains(i + 1))];
            Assert.True(copies.Max() - copies.Min() <= 1, $"seed {seed}: copies {string.Join(", ", copies)}");
        }
        AssertInSync();
    }

    private void AssertInSync() => Assert.All(
        _managers.State.Topics.Values.SelectMany(static t => t.Partitions),
        static p => Assert.Equal(p.Replicas.Order(), p.InSync.Order()));

    private void See(int broker, BrokerView sight) => _views[broker] = sight;

    private void Stand(int broker, BrokerStanding standing) =>
        _managers.Do(new StreamsCommand { Standing = new ChangeStanding { Broker = broker, Standing = standing } });

    private IReadOnlyList<StreamsCommand> Next(long size = 1, Func<PartitionId, ImmutableArray<int>, bool>? losesRecords = null) =>
        Balancer.Next(
            _managers.State,
            _managers.State.Brokers.Keys.ToDictionary(static b => b, b => _views.GetValueOrDefault(b, new BrokerView(true, false, Ample))),
            _ => size,
            losesRecords);

    // Does what the balancer says, and lets copies come in, until there is nothing to do.
    private void Settle()
    {
        for (int left = 1000; Next() is { Count: > 0 } || IsMoving(); left--)
        {
            Assert.True(left > 0, "partitions are moved without end");
            foreach (StreamsCommand command in Next())
            {
                Assert.Equal(0, _managers.Do(command).Error);
            }
            BringIn();
        }
    }

    private void BringIn()
    {
        foreach (Topic topic in _managers.State.Topics.Values)
        {
            for (int i = 0; i < topic.Partitions.Length; i++)
            {
                if (topic.Partitions[i].IsMoving)
                {
                    _managers.ChangeInSync(
                        byte.Parse(topic.Name, CultureInfo.InvariantCulture), i,
                        [.. topic.Partitions[i].Replicas.Where(_managers.State.IsAlive)]);
                }
            }
        }
    }

    private bool IsMoving() => _managers.State.Topics.Values.Any(static t => t.Partitions.Any(static p => p.IsMoving));

    private int[] Copies() => Count(static p => p.Replicas);

    private int[] Leaders() => Count(static p => [p.Leader]);

    private int[] Count(Func<PartitionState, ImmutableArray<int>> brokers) => [.. _managers.State.Brokers.Keys.Select(
        b => _managers.State.Topics.Values.SelectMany(static t => t.Partitions).Count(p => brokers(p).Contains(b)))];
}
