using Grpc.Core;
using Skep.Streams.Access;
using Skep.Streams.Metadata;
using Skep.V1;

namespace Skep.Streams.Managers;

/// <summary>The gRPC service for the ACLs of streams.</summary>
public sealed class StreamsAclService(StreamsService streams) : StreamsRights.StreamsRightsBase
{
    public override Task<ListStreamsRightsResponse> List(ListStreamsRightsRequest request, ServerCallContext context)
    {
        AccessState now = streams.Metadata.Access;
        return Task.FromResult(new ListStreamsRightsResponse
        {
            IsClosed = now.IsClosed,
            Rights = { now.Acls.Select(static r => r.ToMessage()) },
        });
    }

    public override async Task<ChangeStreamsRightsResponse> Change(ChangeStreamsRightsRequest request, ServerCallContext context)
    {
        Outcome outcome = await AccessCommands.RunAsync(streams, new StreamsCommand { Rights = request });
        return new ChangeStreamsRightsResponse { Removed = (int)outcome.Number };
    }
}
