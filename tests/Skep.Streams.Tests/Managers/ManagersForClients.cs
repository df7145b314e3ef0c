using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Skep.Kafka;
using Skep.Streams.Access;
using Skep.Streams.Groups;
using Skep.Streams.Managers;
using Skep.Streams.Metadata;
using Skep.Streams.Tests.Metadata;
using Skep.V1;

namespace Skep.Streams.Tests.Managers;

/// <summary>The leading manager with four brokers, as Kafka's clients reach it.</summary>
internal sealed class ManagersForClients
{
    private readonly TopicCalls _topics;
    private readonly GroupCalls _groups;
    private readonly AccessCalls _access;

    public ManagersForClients()
    {
        Rules.StartBrokers(4);
        Rules.Do(new StreamsCommand { SetLevel = StreamsLevel.Second });
        var time = new FakeTimeProvider();
        var groups = new GroupCoordinator(new GroupTable(), () => State, time);
        var guard = new AccessGuard(() => State.Access, time, NullLogger.Instance);
        _topics = new TopicCalls(() => State, ProposeAsync, groups, guard);
        _groups = new GroupCalls(groups, () => State, guard);
        _access = new AccessCalls(() => State, ProposeAsync, guard);
    }

    public ManagersAtWork Rules { get; } = new();

    public StreamsMetadata State => Rules.State;

    /// <summary>Who sends the requests.</summary>
    public string User { get; set; } = "";

    /// <summary>Proposals are applied when this has completed.</summary>
    public Task Quorum { get; set; } = Task.CompletedTask;

    public async Task<TResponse> AskAsync<TResponse>(short version, IKafkaStructure request)
        where TResponse : IKafkaMessage<TResponse>
    {
        var call = new KafkaCall
        {
            ApiKey = TResponse.Api.Key,
            ApiVersion = version,
            User = User,
            Body = Google.Protobuf.ByteString.CopyFrom(Call.Write(request, version).Span),
        };
        ReadOnlyMemory<byte>? body = await _topics.HandleAsync(call) ?? await _groups.HandleAsync(call) ?? await _access.HandleAsync(call);
        var reader = new KafkaReader(body!.Value);
        return TResponse.Read(ref reader, version);
    }

    /// <summary>Creates a topic with the cluster's defaults.</summary>
    public async Task<CreatedTopic> CreateAsync(string name, params CreateConfig[] settings) => (await AskAsync<CreateTopicsResponse>(
        7,
        new CreateTopicsRequest
        {
            Topics = [new Kafka.CreateTopic { Name = name, NumPartitions = -1, ReplicationFactor = -1, Configs = settings }],
        })).Topics[0];

    /// <summary>Gives a user a permission, closes access, and sends the next requests as that user.</summary>
    public void LogInWith(string user, StreamsOperation operation, StreamsResource resource, string name)
    {
        var right = new Acl(resource, name, IsPrefix: false, user, Acl.All, operation, IsDenial: false);
        var change = new ChangeStreamsRightsRequest { Add = { right.ToMessage() }, Close = true };
        Assert.Equal(0, Rules.Do(new StreamsCommand { Acls = change }).Error);
        User = user;
    }

    private async Task<Outcome> ProposeAsync(StreamsCommand command, CancellationToken ct)
    {
        await Quorum;
        lock (Rules)
        {
            return Rules.Do(command);
        }
    }
}
