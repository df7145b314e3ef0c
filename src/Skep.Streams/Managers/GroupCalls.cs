using Skep.Kafka;
using Skep.Streams.Access;
using Skep.Streams.Groups;
using Skep.Streams.Metadata;
using Skep.V1;

namespace Skep.Streams.Managers;

/// <summary>Handles Kafka's consumer group requests on the leading manager.</summary>
internal sealed class GroupCalls(GroupCoordinator groups, Func<StreamsMetadata> metadata, AccessGuard guard)
{
    private const short FirstVersionWithIds = 10;

    /// <summary>Handles a request; null if it belongs to another API.</summary>
    public async Task<ReadOnlyMemory<byte>?> HandleAsync(KafkaCall call)
    {
        short version = (short)call.ApiVersion;
        Caller caller = Call.CallerOf(call);
        bool May(StreamsOperation operation, string group) => guard.May(caller, operation, StreamsResource.Group, group);
        const short No = KafkaError.GroupAuthorizationFailed;
        IKafkaStructure? reply;
        switch (call.ApiKey)
        {
            case ApiKeys.OffsetCommit:
                reply = await CommitAsync(caller, Call.Read<OffsetCommitRequest>(call), version);
                break;
            case ApiKeys.OffsetFetch:
                OffsetFetchRequest fetch = Call.Read<OffsetFetchRequest>(call);
                await (fetch.RequireStable ? groups.CatchUpAsync() : Task.CompletedTask);
                reply = Fetch(caller, fetch, version);
                break;
            case ApiKeys.JoinGroup:
                JoinGroupRequest join = Call.Read<JoinGroupRequest>(call);
                reply = May(StreamsOperation.Read, join.GroupId)
                    ? await groups.JoinAsync(join, version, call.ClientId, call.ClientHost)
                    : new JoinGroupResponse { ErrorCode = No, ProtocolName = "", Leader = "", MemberId = join.MemberId, Members = [] };
                break;
            case ApiKeys.Heartbeat:
                HeartbeatRequest heartbeat = Call.Read<HeartbeatRequest>(call);
                reply = May(StreamsOperation.Read, heartbeat.GroupId) ? groups.Heartbeat(heartbeat)
                    : new HeartbeatResponse { ErrorCode = No };
                break;
            case ApiKeys.LeaveGroup:
                LeaveGroupRequest leave = Call.Read<LeaveGroupRequest>(call);
                reply = May(StreamsOperation.Read, leave.GroupId) ? groups.Leave(leave, version)
                    : new LeaveGroupResponse { ErrorCode = No, Members = [] };
                break;
            case ApiKeys.SyncGroup:
                SyncGroupRequest sync = Call.Read<SyncGroupRequest>(call);
                reply = May(StreamsOperation.Read, sync.GroupId) ? await groups.SyncAsync(sync)
                    : new SyncGroupResponse { ErrorCode = No };
                break;
            case ApiKeys.DescribeGroups:
                reply = Describe(caller, Call.Read<DescribeGroupsRequest>(call), version);
                break;
            case ApiKeys.ListGroups:
                // Groups that a client may not describe are omitted, not denied.
                ListGroupsResponse all = groups.List(Call.Read<ListGroupsRequest>(call));
                CallerPermissions permissions = metadata().Access.Of(caller);
                bool seesAll = permissions.Allow(StreamsOperation.Describe, StreamsResource.Cluster, Acl.ClusterName);
                all.Groups = [.. all.Groups.Where(
                    g => seesAll || permissions.Allow(StreamsOperation.Describe, StreamsResource.Group, g.GroupId))];
                reply = all;
                break;
            case ApiKeys.DeleteGroups:
                DeleteGroupsRequest delete = Call.Read<DeleteGroupsRequest>(call);
                string[] kept = [.. delete.Groups.Where(g => !May(StreamsOperation.Delete, g))];
                delete.Groups = [.. delete.Groups.Except(kept)];
                DeleteGroupsResponse deleted = await groups.DeleteAsync(delete);
                deleted.Results = [.. deleted.Results, .. kept.Select(static g => new DeletedGroup { GroupId = g, ErrorCode = No })];
                reply = deleted;
                break;
            case ApiKeys.OffsetDelete:
                OffsetDeleteRequest offsets = Call.Read<OffsetDeleteRequest>(call);
                reply = May(StreamsOperation.Delete, offsets.GroupId)
                    ? await groups.DeleteAsync(offsets, topic => MayTopic(caller, StreamsOperation.Read, topic))
                    : new OffsetDeleteResponse { ErrorCode = No, Topics = [] };
                break;
            default:
                return null;
        }

        return Call.Write(reply, version);
    }

    private DescribeGroupsResponse Describe(Caller caller, DescribeGroupsRequest request, short version)
    {
        string[] hidden = [.. request.Groups.Where(g => !guard.May(caller, StreamsOperation.Describe, StreamsResource.Group, g))];
        request.Groups = [.. request.Groups.Except(hidden)];
        DescribeGroupsResponse response = groups.Describe(request, version);
        foreach (DescribedGroup group in response.Groups.Where(g => request.IncludeAuthorizedOperations && g.ErrorCode == 0))
        {
            group.AuthorizedOperations = metadata().Access.Of(caller).OperationsOn(StreamsResource.Group, group.GroupId);
        }

        response.Groups =
        [
            .. response.Groups,
            .. hidden.Select(static g => new DescribedGroup
            {
                GroupId = g,
                ErrorCode = KafkaError.GroupAuthorizationFailed,
                State = "",
                ProtocolType = "",
                Protocol = "",
                Members = [],
            }),
        ];
        return response;
    }

    // Committing an offset requires Read on the topic.
    private async Task<OffsetCommitResponse> CommitAsync(Caller caller, OffsetCommitRequest request, short version)
    {
        bool mayGroup = guard.May(caller, StreamsOperation.Read, StreamsResource.Group, request.GroupId);
        CommitTopic[] refused = [.. request.Topics.Where(t => !mayGroup
            || !MayTopic(caller, StreamsOperation.Read, version >= FirstVersionWithIds ? metadata().Find(t.TopicId)?.Name : t.Name))];
        if (refused.Length == 0)
        {
            return await groups.CommitAsync(request, version);
        }

        request.Topics = [.. request.Topics.Except(refused)];
        OffsetCommitResponse response = request.Topics.Length > 0
            ? await groups.CommitAsync(request, version) : new OffsetCommitResponse { Topics = [] };
        response.Topics = [.. response.Topics, .. refused.Select(t => new CommittedTopic
        {
            Name = t.Name,
            TopicId = t.TopicId,
            Partitions = [.. t.Partitions.Select(p => new CommittedPartition
            {
                Index = p.Index,
                ErrorCode = mayGroup ? KafkaError.TopicAuthorizationFailed : KafkaError.GroupAuthorizationFailed,
            })],
        })];
        return response;
    }

    // A forbidden topic gets an error if the client names it: without one, a consumer would mistake it for a topic without offsets.
    private OffsetFetchResponse Fetch(Caller caller, OffsetFetchRequest request, short version)
    {
        const short FirstWithGroups = 8;
        bool May(string group) => guard.May(caller, StreamsOperation.Describe, StreamsResource.Group, group);
        if (version < FirstWithGroups)
        {
            if (!May(request.GroupId))
            {
                return new OffsetFetchResponse { ErrorCode = KafkaError.GroupAuthorizationFailed, Topics = [] };
            }

            OffsetFetchResponse one = groups.Fetch(request, version);
            OffsetTopic[] forbidden = [.. one.Topics.Where(t => !MayTopic(caller, StreamsOperation.Describe, t.Name))];
            foreach (OffsetPartition p in forbidden.SelectMany(static t => t.Partitions))
            {
                (p.Offset, p.LeaderEpoch, p.Metadata, p.ErrorCode) = (-1, -1, "", KafkaError.TopicAuthorizationFailed);
            }

            one.Topics = request.Topics is null ? [.. one.Topics.Except(forbidden)] : one.Topics;
            return one;
        }

        OffsetsGroup[] hidden = [.. request.Groups.Where(g => !May(g.GroupId))];
        request.Groups = [.. request.Groups.Except(hidden)];
        OffsetFetchResponse response = groups.Fetch(request, version);
        foreach ((OffsetsGroup requested, OffsetGroup group) in request.Groups.Zip(response.Groups))
        {
            OffsetGroupTopic[] forbidden = [.. group.Topics.Where(t => !MayTopic(
                caller, StreamsOperation.Describe, version >= FirstVersionWithIds ? metadata().Find(t.TopicId)?.Name : t.Name))];
            foreach (OffsetGroupPartition p in forbidden.SelectMany(static t => t.Partitions))
            {
                (p.Offset, p.LeaderEpoch, p.Metadata, p.ErrorCode) = (-1, -1, "", KafkaError.TopicAuthorizationFailed);
            }

            group.Topics = requested.Topics is null ? [.. group.Topics.Except(forbidden)] : group.Topics;
        }

        response.Groups = [.. response.Groups, .. hidden.Select(static g => new OffsetGroup
        {
            GroupId = g.GroupId,
            ErrorCode = KafkaError.GroupAuthorizationFailed,
            Topics = [],
        })];
        return response;
    }

    private bool MayTopic(Caller caller, StreamsOperation operation, string? topic) =>
        topic is null || guard.May(caller, operation, StreamsResource.Topic, topic);
}

/// <summary>Parses requests that brokers forward, and serializes the responses.</summary>
internal static class Call
{
    public static T Read<T>(KafkaCall call)
        where T : IKafkaMessage<T>
    {
        var reader = new KafkaReader(call.Body.Memory);
        return T.Read(ref reader, (short)call.ApiVersion);
    }

    public static ReadOnlyMemory<byte> Write(IKafkaStructure reply, short version)
    {
        var writer = new KafkaWriter();
        reply.Write(writer, version);
        return writer.Written;
    }

    /// <summary>Who makes a call.</summary>
    public static Caller CallerOf(KafkaCall call) => new(call.User, call.ClientHost.TrimStart('/'));
}
