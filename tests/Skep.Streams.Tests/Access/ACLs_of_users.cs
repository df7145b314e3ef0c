using Skep.Kafka;
using Skep.Streams.Access;
using Skep.Streams.Metadata;
using Skep.Streams.Tests.Metadata;
using Skep.V1;

namespace Skep.Streams.Tests.Access;

/// <summary>What the managers agree on about users and their ACLs, and what follows from it.</summary>
public sealed class ACLs_of_users
{
    private readonly ManagersAtWork _managers = new();

    private AccessState Now => _managers.State.Access;

    [Fact]
    public void Without_enforced_ACLs_everything_is_allowed_and_with_them_nothing_without_a_permission()
    {
        Assert.True(May("anybody", StreamsOperation.Write, "orders"));
        Close();
        Assert.False(May("anybody", StreamsOperation.Write, "orders"));
    }

    [Theory]
    [InlineData("orders", false, "orders", true)]
    [InlineData("orders", false, "orders-2", false)]
    [InlineData("orders", true, "orders-2", true)]
    [InlineData("orders", true, "order", false)]
    [InlineData("*", false, "anything", true)]
    public void An_ACL_matches_a_name_or_a_prefix(string name, bool isPrefix, string topic, bool may)
    {
        Close();
        Give("alice", StreamsOperation.Read, name, isPrefix);
        Assert.Equal(may, May("alice", StreamsOperation.Read, topic));
    }

    [Fact]
    public void Who_may_read_or_write_a_topic_may_also_see_it_and_nothing_more()
    {
        Close();
        Give("alice", StreamsOperation.Read, "orders");
        Assert.True(May("alice", StreamsOperation.Describe, "orders"));
        Assert.False(May("alice", StreamsOperation.Write, "orders"));
        Assert.False(May("alice", StreamsOperation.Delete, "orders"));
        Assert.False(May("bob", StreamsOperation.Describe, "orders"));
    }

    [Fact]
    public void ACLs_cannot_be_enforced_before_any_exist()
    {
        Outcome outcome = _managers.Do(new StreamsCommand { Rights = new ChangeStreamsRightsRequest { Close = true } });
        Assert.Contains("there are no ACLs yet", outcome.Message, StringComparison.Ordinal);
        Assert.False(Now.IsClosed);
    }

    [Theory]
    [InlineData("alcie", "orders", "*", "there is no user 'alcie'")]
    [InlineData("*", "*-orders", "*", "use * alone")]
    [InlineData("*", "orders", "somewhere", "expected an address")]
    public void An_ACL_that_would_never_match_is_rejected(string user, string topic, string host, string why)
    {
        var acl = new Acl(StreamsResource.Topic, topic, false, user, host, StreamsOperation.Read, IsDenial: false);
        Outcome outcome = _managers.Do(
            new StreamsCommand { Rights = new ChangeStreamsRightsRequest { Add = { acl.ToMessage() } } });
        Assert.Contains(why, outcome.Message, StringComparison.Ordinal);
        Assert.Empty(Now.Acls);
    }

    [Fact]
    public void Deny_overrides_allow()
    {
        Close();
        Give("alice", StreamsOperation.All, "*");
        Change(add: new Acl(StreamsResource.Topic, "salaries", false, "*", "*", StreamsOperation.Read, IsDenial: true));
        Assert.True(May("alice", StreamsOperation.Read, "orders"));
        Assert.False(May("alice", StreamsOperation.Read, "salaries"));
        Assert.True(May("alice", StreamsOperation.Write, "salaries"));
    }

    [Fact]
    public void An_ACL_may_be_bound_to_an_address()
    {
        Close();
        Put("alice");
        Change(add: new Acl(StreamsResource.Topic, "orders", false, "alice", "10.0.0.7", StreamsOperation.Read, IsDenial: false));
        Assert.True(Now.Of(new Caller("alice", "10.0.0.7")).Allow(StreamsOperation.Read, StreamsResource.Topic, "orders"));
        Assert.False(Now.Of(new Caller("alice", "10.0.0.8")).Allow(StreamsOperation.Read, StreamsResource.Topic, "orders"));
    }

    [Fact]
    public void A_recreated_user_has_none_of_the_former_ACLs()
    {
        Close();
        Put("alice");
        Give("alice", StreamsOperation.Read, "orders");
        Assert.Equal(0, _managers.Do(new StreamsCommand { RemoveUser = "alice" }).Error);
        Put("alice");
        Assert.False(May("alice", StreamsOperation.Read, "orders"));
        Assert.DoesNotContain(Now.Acls, static r => r.User == "alice");
    }

    [Theory]
    [InlineData("")]
    [InlineData("two words")]
    [InlineData("a,b")]
    [InlineData("*")]
    [InlineData("anonymous")]
    public void A_name_that_could_be_taken_for_something_else_is_refused(string name) =>
        Assert.Equal(KafkaError.UnacceptableCredential, Put(name).Error);

    [Fact]
    public void Two_names_differ_in_more_than_upper_and_lower_case()
    {
        Put("alice");
        Outcome outcome = Put("Alice");
        Assert.Equal(KafkaError.UnacceptableCredential, outcome.Error);
        Assert.Contains("user 'alice' already exists", outcome.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_snapshot_has_all_users_and_ACLs()
    {
        Close();
        Put("alice");
        Give("alice", StreamsOperation.Read, "orders");
        StreamsMetadata restored = StreamsMetadata.Empty.With(
            new StreamsRecords { IsWhole = true, Records = { _managers.State.ToRecords() } });
        Assert.Equal(Now.Users["alice"].Proofs, restored.Access.Users["alice"].Proofs);
        Assert.Equal(Now.Acls, restored.Access.Acls);
        Assert.True(restored.Access.IsClosed);
    }

    private Outcome Put(string name) => _managers.Do(new StreamsCommand
    {
        PutUser = new PutUser { User = new V1.User { Name = name, Proofs = { new PasswordProof { Mechanism = 1, Iterations = 4096 } } } },
    });

    private void Close()
    {
        Put("admin");
        Give("admin", StreamsOperation.All, "other");
        Assert.Equal(0, _managers.Do(new StreamsCommand { Rights = new ChangeStreamsRightsRequest { Close = true } }).Error);
    }

    private void Give(string user, StreamsOperation operation, string topic, bool isPrefix = false)
    {
        Put(user);
        Change(add: new Acl(StreamsResource.Topic, topic, isPrefix, user, "*", operation, IsDenial: false));
    }

    private void Change(Acl add) => Assert.Equal(
        0, _managers.Do(new StreamsCommand { Rights = new ChangeStreamsRightsRequest { Add = { add.ToMessage() } } }).Error);

    private bool May(string user, StreamsOperation operation, string topic) =>
        Now.Of(new Caller(user, "127.0.0.1")).Allow(operation, StreamsResource.Topic, topic);
}
