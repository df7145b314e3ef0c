using Grpc.Core;
using Skep.Store;
using Skep.V1;

namespace Skep.WebConsole.Accounts;

/// <summary>
/// The calls about the cluster's users. Streams keep the list of names, and share it with all brokers. The console's password hashes and
/// roles stay on the managers, where Kafka's calls cannot change them.
/// </summary>
/// <param name="streams">The streams' part of each call; it also checks names and passwords.</param>
/// <param name="store">Holds the console's part.</param>
/// <param name="passwords">Hashes passwords.</param>
public sealed class ClusterUsers(Users.UsersBase streams, ClusterStore store, Passwords passwords) : Users.UsersBase
{
    public override async Task<PutUserResponse> Put(PutUserRequest request, ServerCallContext context)
    {
        PasswordHash hash = await passwords.HashAsync(request.Password);
        await streams.Put(request, context);
        await store.WriteAsync(tx =>
        {
            if (request.IsNew)
            {
                StoredAccounts.Remove(tx, request.Name);
            }
            StoredAccounts.SetPassword(tx, request.Name, hash);
        });
        return new PutUserResponse();
    }

    public override async Task<RemoveUserResponse> Remove(RemoveUserRequest request, ServerCallContext context)
    {
        // In this order, a failure in between leaves a listed user without roles, and never the reverse.
        await store.WriteAsync(tx => StoredAccounts.Remove(tx, request.Name));
        return await streams.Remove(request, context);
    }

    public override Task<ListUsersResponse> List(ListUsersRequest request, ServerCallContext context) => streams.List(request, context);
}
