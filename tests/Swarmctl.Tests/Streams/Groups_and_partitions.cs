using Skep.Kafka;
using Skep.Kafka.Client.Tests;
using Swarmctl.Connection;
using Swarmctl.Tests.Support;

namespace Swarmctl.Tests.Streams;

public sealed class Groups_and_partitions
{
    [Theory]
    [InlineData("connect", "groups")]
    [InlineData("connect", "lag workers")]
    [InlineData("consumer", "groups")]
    public async Task A_group_is_shown_whatever_its_assignments_hold(string type, string command)
    {
        using var broker = new ScriptedBroker(new ScriptedPartition("a", "b"));
        var member =
            new DescribedMember { ClientId = "worker", ClientHost = "/10.0.0.1", Assignment = "\0\0\0\u0009connect-1"u8.ToArray() };
        broker.Responses[ApiKeys.ListGroups] = () => new ListGroupsResponse { Groups = [new ListedGroup { GroupId = "workers" }] };
        broker.Responses[ApiKeys.FindCoordinator] = () => new FindCoordinatorResponse { NodeId = 1 };
        broker.Responses[ApiKeys.OffsetFetch] = () => new OffsetFetchResponse();
        broker.Responses[ApiKeys.DescribeGroups] = () => new DescribeGroupsResponse
        {
            Groups = [new DescribedGroup { GroupId = "workers", State = "Stable", ProtocolType = type, Members = [member] }],
        };

        CommandResult result = await RunAsync(broker, command);

        Assert.Equal(0, result.ExitCode);
        Assert.Matches(command == "groups" ? "workers +Stable +1 +0" : "Topic +Partition", result.Output);
        Assert.Matches(type == "consumer" ? "^Warning: workers: the assignment of worker at 10.0.0.1 is malformed" : "^$", result.Errors);
    }

    [Fact]
    public async Task Describe_lists_the_partitions_of_all_pages_with_their_eligible_replicas()
    {
        using var broker = new ScriptedBroker(new ScriptedPartition(), new ScriptedPartition());
        int requests = 0;
        DescribedPartition[] partitions =
        [
            new() { Index = 0, LeaderId = 1, LeaderEpoch = 4, ReplicaNodes = [1, 2], IsrNodes = [1, 2] },
            new() { Index = 1, LeaderId = -1, ReplicaNodes = [2, 3], EligibleLeaderReplicas = [3], OfflineReplicas = [2, 3] },
        ];
        broker.Responses[ApiKeys.ApiVersions] = () =>
            new ApiVersionsResponse { ApiKeys = [new ApiVersionRange { ApiKey = ApiKeys.DescribeTopicPartitions }] };
        broker.Responses[ApiKeys.DescribeTopicPartitions] = () => new DescribeTopicPartitionsResponse
        {
            Topics = [new DescribedTopic { Name = "orders", Partitions = [partitions[requests % 2]] }],
            NextCursor = requests++ % 2 == 0 ? new DescribeNext { TopicName = "orders", PartitionIndex = 1 } : null,
        };

        Assert.Matches("\n0 +1 +1,2 +1,2 +- +-\n1 +none +2,3 +- +3 +2,3\n$", (await RunAsync(broker, "describe orders")).Succeeds().Output);
        Assert.Equal(
            """[{"partition":0,"leader":1,"leader_epoch":4,"replicas":[1,2],"in_sync":[1,2],"eligible":[],"offline":[]},"""
            + """{"partition":1,"leader":-1,"leader_epoch":-1,"replicas":[2,3],"in_sync":[],"eligible":[3],"offline":[2,3]}]""" + "\n",
            (await RunAsync(broker, "describe orders --format json")).Succeeds().Output);
    }

    [Fact]
    public async Task Describe_uses_the_metadata_of_a_broker_that_lacks_DescribeTopicPartitions()
    {
        using var broker = new ScriptedBroker(new ScriptedPartition());
        broker.Responses[ApiKeys.ApiVersions] = () => new ApiVersionsResponse();

        Assert.Matches("\n0 +1 +1 +1 +- +-\n$", (await RunAsync(broker, "describe orders")).Succeeds().Output);
    }

    [Theory]
    [InlineData("distinct orders --json tags[*]", "Error: --json: tags[*] selects no value")]
    [InlineData("top orders --filter status=5xx", "Error: --filter: 5xx would be compared as one string")]
    public async Task A_question_that_cannot_match_is_refused(string command, string error)
    {
        using var broker = new ScriptedBroker(new ScriptedPartition());

        Assert.StartsWith(error, (await RunAsync(broker, command)).Errors, StringComparison.Ordinal);
    }

    private static async Task<CommandResult> RunAsync(ScriptedBroker broker, string command)
    {
        using var output = new StringWriter();
        using var error = new StringWriter();
        int exitCode = await CommandTree.RunAsync(
            ["streams", .. command.Split(' '), "--server", broker.Address], new CommandEnvironment { Output = output, Error = error });
        return new CommandResult(exitCode, output.ToString(), error.ToString());
    }
}
