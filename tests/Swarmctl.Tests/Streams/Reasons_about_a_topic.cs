using Skep.Kafka;
using Skep.Kafka.Client.Tests;
using Swarmctl.Connection;

namespace Swarmctl.Tests.Streams;

/// <summary><c>streams why</c> and <c>streams brokers</c>, for a topic whose only partition is in sync on broker 1.</summary>
public sealed class Reasons_about_a_topic : IDisposable
{
    private const string AllIsWell = "Topic orders is healthy: each partition has a leader, and all replicas are in sync.\n";

    private readonly ScriptedPartition _partition = new("a");
    private readonly ListPartitionReassignmentsResponse _managers = new() { IsExplained = true };
    private readonly ScriptedBroker _broker;

    public Reasons_about_a_topic() => _broker = new ScriptedBroker(_partition)
    {
        Responses =
        {
            [ApiKeys.ListPartitionReassignments] = () => _managers,
            [ApiKeys.DescribeLogDirs] = static () => new DescribeLogDirsResponse(),
            [ApiKeys.DescribeConfigs] = static () => new DescribeConfigsResponse { Results = [new()] },
            [ApiKeys.DescribeGroups] = static () =>
                new DescribeGroupsResponse { Groups = [new() { ErrorCode = KafkaError.GroupIdNotFound }] },
        },
    };

    public void Dispose() => _broker.Dispose();

    [Fact]
    public async Task Say_that_all_is_well_only_when_no_fault_is_active()
    {
        _managers.Findings = [new() { Kind = "disk_full", Text = "The disk is full." }];
        Assert.Equal(
            "The disk is full.\nEach partition of the topic orders has a leader, and all replicas are in sync.\n",
            await RunAsync("why", "orders"));

        _managers.Findings = [new() { Kind = "disk_full", Text = "Resolved: it was full.", IsResolved = true }];
        Assert.Equal(AllIsWell + "Resolved: it was full.\n", await RunAsync("why", "orders"));
    }

    [Theory]
    [InlineData(ApiKeys.ListPartitionReassignments, "is unknown, because the managers do not respond")]
    [InlineData(ApiKeys.DescribeLogDirs, "Broker 1 is reported as alive, but this client cannot reach it")]
    public async Task Say_what_could_not_be_found_out(short failing, string reason)
    {
        _broker.OnRequest = key => _ = key == failing ? throw new IOException("the connection closes") : 0;

        string output = await RunAsync("why", "orders");
        Assert.Contains(reason, output, StringComparison.Ordinal);
        Assert.DoesNotContain("are in sync", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Call_no_broker_alive_without_the_managers()
    {
        _broker.OnRequest = static key =>
            _ = key is ApiKeys.ListPartitionReassignments or ApiKeys.DescribeLogDirs ? throw new IOException("the connection closes") : 0;

        Assert.Contains("Broker 1 does not respond either", await RunAsync("why", "orders"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Follow_from_the_metadata_when_the_managers_are_too_old_to_have_findings()
    {
        _managers.IsExplained = false;
        Assert.Equal(AllIsWell, await RunAsync("why", "orders"));

        _partition.HasLeader = false;
        Assert.StartsWith("Partition 0 has no leader: only broker 1 can lead", await RunAsync("why", "orders"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", true, "ready")]
    [InlineData("disk_full", true, "disk full")]
    [InlineData("disk_failed", false, "disk failed")]
    public async Task Include_the_disk_in_the_state_of_a_broker(string fault, bool isAlive, string state)
    {
        _managers.Brokers = [new() { Id = 1, Standing = "Active", IsAlive = isAlive, DiskFault = fault }];
        Assert.Contains($"\"state\":\"{state}\"", await RunAsync("brokers", "--format", "json"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false, true, "It cannot move until the partition has a leader")]
    [InlineData(true, false, "It cannot move, because no other active broker is without a replica")]
    [InlineData(true, true, "It is queued for reassignment")]
    public async Task Name_what_keeps_a_replica_on_a_drained_broker(bool hasLeader, bool isOtherAlive, string reason)
    {
        _partition.HasLeader = hasLeader;
        _managers.Brokers =
            [new() { Id = 1, Standing = "Drained", IsAlive = true }, new() { Id = 2, Standing = "Active", IsAlive = isOtherAlive }];

        Assert.Contains($"on broker 1, which is drained. {reason}", await RunAsync("why", "orders"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Include_why_the_managers_keep_a_replica()
    {
        const string Kept = "Partition 0 of orders: the replica on broker 1 is not replaced.";
        _managers.Findings = [new() { Kind = "kept_replica", Text = Kept }];
        _managers.Brokers = [new() { Id = 1, Standing = "Lost" }, new() { Id = 2, Standing = "Active", IsAlive = true }];

        string output = await RunAsync("why", "orders");

        Assert.StartsWith(Kept, output, StringComparison.Ordinal);
        Assert.DoesNotContain("queued", output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(4, "To add more: swarmctl streams reassign orders --to 1,4,3\n")]
    [InlineData(1, "(sudo swarmd install --streams 9092), and run: swarmctl streams reassign orders --to BROKER,...\n")]
    public async Task Are_followed_by_a_note_on_a_single_replica_except_in_JSON(int brokers, string advice)
    {
        _managers.Brokers =
            [.. Enumerable.Range(0, brokers).Select(i => new BrokerState { Id = brokers - i, Standing = "Active", IsAlive = true })];

        string output = await RunAsync("why", "orders");

        Assert.StartsWith(AllIsWell + "Note: topic orders has one replica", output, StringComparison.Ordinal);
        Assert.EndsWith(advice, output, StringComparison.Ordinal);
        Assert.DoesNotContain("one replica", await RunAsync("why", "orders", "--format", "json"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Do_not_advise_more_replicas_without_a_leader_to_copy_from()
    {
        _partition.HasLeader = false;
        _managers.Brokers = [new() { Id = 1, Standing = "Active" }, new() { Id = 2, Standing = "Active", IsAlive = true }];

        Assert.DoesNotContain("To add more", await RunAsync("why", "orders"), StringComparison.Ordinal);
    }

    private async Task<string> RunAsync(params string[] args)
    {
        using var output = new StringWriter();
        await CommandTree.RunAsync(
            ["streams", .. args, "--server", _broker.Address], new CommandEnvironment { Output = output, Error = output });
        return output.ToString();
    }
}
