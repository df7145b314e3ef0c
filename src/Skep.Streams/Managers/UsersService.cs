using Grpc.Core;
using Skep.Streams.Access;
using Skep.V1;

namespace Skep.Streams.Managers;

/// <summary>The streams' part of the calls about the cluster's users.</summary>
/// <param name="streams">The managers' part of streams, which keeps the users for the brokers.</param>
public sealed class UsersService(StreamsService streams) : Users.UsersBase
{
    public override async Task<PutUserResponse> Put(PutUserRequest request, ServerCallContext context)
    {
        if ((Access.User.NameRefusal(request.Name) ?? Access.User.PasswordRefusal(request.Password)) is { } refusal)
        {
            throw new RpcException(new Status(StatusCode.InvalidArgument, refusal));
        }

        // Every broker gets the proofs, and Kafka's clients bound their rounds: users of the console alone are safer without.
        bool forStreams = request.HasForStreams ? request.ForStreams
            : !streams.Metadata.Access.Users.TryGetValue(request.Name, out Access.User? known) || known.Proofs.Length > 0;
        PasswordProof[] proofs = forStreams ? await Task.Run(() => Scram.Prove(request.Password)) : [];
        var put = new PutUser { User = new V1.User { Name = request.Name, Proofs = { proofs } }, IsNew = request.IsNew };
        await AccessCommands.RunAsync(streams, new StreamsCommand { PutUser = put });
        return new PutUserResponse();
    }

    public override async Task<RemoveUserResponse> Remove(RemoveUserRequest request, ServerCallContext context)
    {
        await AccessCommands.RunAsync(streams, new StreamsCommand { RemoveUser = request.Name });
        return new RemoveUserResponse();
    }

    public override Task<ListUsersResponse> List(ListUsersRequest request, ServerCallContext context) =>
        Task.FromResult(new ListUsersResponse { Names = { streams.Metadata.Access.Users.Keys } });
}
