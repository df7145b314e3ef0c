using Skep.Kafka;
using Skep.Streams.Access;
using Skep.Streams.Metadata;
using Skep.Streams.Tests.Managers;
using Skep.V1;

namespace Skep.Streams.Tests.Access;

/// <summary>ACLs and SCRAM credentials behave as Kafka's tools expect.</summary>
public sealed class Permissions_by_Kafkas_calls
{
    private const sbyte Sha256 = 1, Sha512 = 2;

    private readonly ManagersForClients _managers = new();

    public Permissions_by_Kafkas_calls() => _managers.LogInWith("admin", StreamsOperation.All, StreamsResource.Cluster, Acl.ClusterName);

    [Fact]
    public async Task An_ACL_may_come_before_its_user()
    {
        Assert.Equal(0, (await AllowAsync("User:test1")).ErrorCode);
        await AlterAsync(set: [Sha256]);

        Assert.True(_managers.State.Access.Of(new Caller("test1", "")).Allow(StreamsOperation.Read, StreamsResource.Topic, "a"));
    }

    [Fact]
    public async Task During_an_upgrade_the_user_must_come_first()
    {
        _managers.Rules.Do(new StreamsCommand { SetLevel = StreamsLevel.First });

        Assert.Contains("there is no user", (await AllowAsync("User:test1")).ErrorMessage);
    }

    [Theory]
    [InlineData("User:ANONYMOUS")]
    [InlineData("User:CN=test1,O=Acme")]
    public async Task An_ACL_for_a_name_that_no_user_can_have_is_refused(string principal) =>
        Assert.Contains("invalid user name", (await AllowAsync(principal)).ErrorMessage);

    [Fact]
    public async Task Create_on_the_cluster_allows_creating_any_topic()
    {
        _managers.LogInWith("alice", StreamsOperation.Describe, StreamsResource.Cluster, Acl.ClusterName);
        Assert.Equal(KafkaError.TopicAuthorizationFailed, (await _managers.CreateAsync("a")).ErrorCode);

        _managers.LogInWith("alice", StreamsOperation.Create, StreamsResource.Cluster, Acl.ClusterName);
        Assert.Equal(0, (await _managers.CreateAsync("a")).ErrorCode);
    }

    [Fact]
    public async Task Describe_on_the_cluster_allows_listing_users_and_not_changing_them()
    {
        _managers.LogInWith("alice", StreamsOperation.Describe, StreamsResource.Cluster, Acl.ClusterName);

        Assert.Equal(
            0, (await _managers.AskAsync<DescribeUserScramCredentialsResponse>(0, new DescribeUserScramCredentialsRequest())).ErrorCode);
        Assert.Equal(KafkaError.ClusterAuthorizationFailed, await AlterAsync(set: [Sha256]));
    }

    [Fact]
    public async Task SCRAM_mechanisms_are_set_and_deleted_one_by_one()
    {
        await AlterAsync(set: [Sha256]);
        await AlterAsync(set: [Sha512]);
        Assert.Equal([Sha512, Sha256], Mechanisms());

        Assert.Equal(0, await AlterAsync(delete: [Sha512]));
        Assert.Equal([Sha256], Mechanisms());
        Assert.Equal(KafkaError.ResourceNotFound, await AlterAsync(delete: [Sha512]));
        Assert.Equal(KafkaError.DuplicateResource, await AlterAsync(set: [Sha256], delete: [Sha256]));
    }

    [Fact]
    public async Task SCRAM_mechanisms_that_are_set_at_the_same_time_are_both_kept()
    {
        var quorum = new TaskCompletionSource();
        _managers.Quorum = quorum.Task;
        Task[] both = [AlterAsync(set: [Sha256]), AlterAsync(set: [Sha512])];

        quorum.SetResult();
        await Task.WhenAll(both);

        Assert.Equal([Sha512, Sha256], Mechanisms());
    }

    [Fact]
    public async Task The_offsets_of_a_forbidden_topic_are_refused_and_not_left_out()
    {
        _managers.LogInWith("alice", StreamsOperation.Read, StreamsResource.Group, "g");

        OffsetFetchResponse old = await _managers.AskAsync<OffsetFetchResponse>(
            7, new OffsetFetchRequest { GroupId = "g", Topics = [new OffsetsTopic { Name = "a", Partitions = [0] }] });
        OffsetFetchResponse batched = await _managers.AskAsync<OffsetFetchResponse>(9, new OffsetFetchRequest
        {
            Groups = [new OffsetsGroup { GroupId = "g", Topics = [new OffsetsGroupTopic { Name = "a", Partitions = [0] }] }],
        });

        Assert.Equal(KafkaError.TopicAuthorizationFailed, old.Topics[0].Partitions[0].ErrorCode);
        Assert.Equal(KafkaError.TopicAuthorizationFailed, batched.Groups[0].Topics[0].Partitions[0].ErrorCode);
    }

    private sbyte[] Mechanisms() => [.. _managers.State.Access.Users["test1"].Proofs.Select(static p => (sbyte)p.Mechanism)];

    private async Task<AclCreated> AllowAsync(string principal)
    {
        const sbyte Literal = 3, Allow = 3;
        var acl = new AclCreation
        {
            ResourceType = (sbyte)StreamsResource.Topic,
            ResourceName = "a",
            PatternType = Literal,
            Principal = principal,
            Host = Acl.All,
            Operation = (sbyte)StreamsOperation.Read,
            PermissionType = Allow,
        };
        return (await _managers.AskAsync<CreateAclsResponse>(3, new CreateAclsRequest { Creations = [acl] })).Results[0];
    }

    private async Task<short> AlterAsync(sbyte[]? set = null, sbyte[]? delete = null)
    {
        var request = new AlterUserScramCredentialsRequest
        {
            Upsertions = [.. (set ?? []).Select(static m => new ScramUpsertion { Name = "test1", Mechanism = m, Iterations = 4096 })],
            Deletions = [.. (delete ?? []).Select(static m => new ScramDeletion { Name = "test1", Mechanism = m })],
        };
        return Assert.Single((await _managers.AskAsync<AlterUserScramCredentialsResponse>(0, request)).Results).ErrorCode;
    }
}
