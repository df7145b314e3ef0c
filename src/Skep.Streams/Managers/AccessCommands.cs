using Grpc.Core;
using Skep.Kafka;
using Skep.Raft;
using Skep.Streams.Metadata;
using Skep.V1;

namespace Skep.Streams.Managers;

/// <summary>Proposes commands for gRPC callers.</summary>
internal static class AccessCommands
{
    public static void RequireBegun(StreamsService streams)
    {
        if (!streams.HasBegun)
        {
            throw new RpcException(new Status(
                StatusCode.Unavailable, "users and ACLs require Skep 0.2 or later on all managers: try again after the upgrade"));
        }
    }

    /// <exception cref="RpcException">The command is refused, or there is no leader.</exception>
    public static Task<Outcome> RunAsync(StreamsService streams, StreamsCommand command) =>
        RunAsync(streams, () => streams.ProposeAndSpreadAsync(command, default));

    /// <exception cref="RpcException">The change is refused, or there is no leader.</exception>
    public static async Task<Outcome> RunAsync(StreamsService streams, Func<Task<Outcome>> change)
    {
        RequireBegun(streams);
        Outcome outcome;
        try
        {
            outcome = await change();
        }
        catch (Exception e) when (e is NotLeaderException or ProposalLostException or LogFullException or ObjectDisposedException)
        {
            throw new RpcException(new Status(StatusCode.Unavailable, $"the change could not be committed ({e.Message}): try again"));
        }

        StatusCode code = outcome.Error switch
        {
            KafkaError.ResourceNotFound => StatusCode.NotFound,
            KafkaError.DuplicateResource or KafkaError.TopicAlreadyExists => StatusCode.AlreadyExists,
            _ => StatusCode.InvalidArgument,
        };
        return outcome.Error == 0 ? outcome : throw new RpcException(new Status(code, outcome.Message ?? ""));
    }
}
