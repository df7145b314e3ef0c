using Grpc.Core;
using Skep.Kafka;
using Skep.Raft;
using Skep.Streams.Metadata;
using Skep.V1;

namespace Skep.Streams.Managers;

/// <summary>Proposes commands for gRPC callers.</summary>
internal static class AccessCommands
{
    /// <exception cref="RpcException">The command is refused, or there is no leader.</exception>
    public static async Task<Outcome> RunAsync(StreamsService streams, StreamsCommand command)
    {
        if (!streams.HasBegun)
        {
            throw new RpcException(new Status(
                StatusCode.Unavailable, "the managers keep users once all of them run Skep 0.2 or later: try again after the upgrade"));
        }

        Outcome outcome;
        try
        {
            outcome = await streams.ProposeAndSpreadAsync(command, default);
        }
        catch (Exception e) when (e is NotLeaderException or ProposalLostException or LogFullException or ObjectDisposedException)
        {
            throw new RpcException(new Status(StatusCode.Unavailable, $"the managers could not agree on it ({e.Message}): try again"));
        }

        StatusCode code = outcome.Error switch
        {
            KafkaError.ResourceNotFound => StatusCode.NotFound,
            KafkaError.DuplicateResource => StatusCode.AlreadyExists,
            _ => StatusCode.InvalidArgument,
        };
        return outcome.Error == 0 ? outcome : throw new RpcException(new Status(code, outcome.Message ?? ""));
    }
}
