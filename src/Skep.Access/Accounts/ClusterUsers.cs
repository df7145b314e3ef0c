using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Api;
using Skep.Store;
using Skep.V1;

namespace Skep.Access.Accounts;

/// <summary>
/// Adds, changes and removes users. Each change is one transaction of the store, and <see cref="UserSync"/> does the rest.
/// </summary>
public sealed class ClusterUsers(Passwords passwords, UserSync sync) : Users.UsersBase
{
    private const int MinPasswordLength = 8;

    public override async Task<PutUserResponse> Put(PutUserRequest request, ServerCallContext context)
    {
        (string name, string password) = (request.Name, request.Password);
        if (UserNames.Validate(name) is { } error)
        {
            throw Refusal.Invalid(LogText.Printable(error));
        }
        if (password.Length is < MinPasswordLength or > UserNames.MaxPasswordLength)
        {
            throw Refusal.Invalid(
                $"the password has {password.Length} characters: expected {MinPasswordLength} to {UserNames.MaxPasswordLength}");
        }
        PasswordHash hash = await passwords.HashAsync(password);
        PasswordProof[] proofs = request is { HasForStreams: true, ForStreams: false } ? [] : await sync.DeriveAsync(password);
        await sync.ChangeAsync(name, (tx, previous) =>
        {
            if (request.IsNew)
            {
                Add(tx, name);
            }
            StoredAccounts.SetPassword(tx, name, hash);

            // Every broker gets the SCRAM credentials, and Kafka's clients limit their iterations: console users are safer without.
            bool forStreams = request.HasForStreams ? request.ForStreams : request.IsNew || previous is { Proofs.Count: > 0 };
            return new() { Next = new() { Name = name, Proofs = { forStreams ? proofs : [] } }, PasswordSalt = hash.Salt };
        }, context.CancellationToken);
        return new PutUserResponse();
    }

    public override async Task<RemoveUserResponse> Remove(RemoveUserRequest request, ServerCallContext context)
    {
        await sync.RemoveAsync(request.Name, tx =>
        {
            // The rule has checked this too, but two administrators may remove each other concurrently.
            if (Principal.Of(context).IsUser)
            {
                StoredAccounts.RequireAdministratorAfter(tx, request.Name, new Grant());
            }
            StoredAccounts.Remove(tx, request.Name);
        }, context.CancellationToken);
        return new RemoveUserResponse();
    }

    public override Task<ListUsersResponse> List(ListUsersRequest request, ServerCallContext context) =>
        Task.FromResult(new ListUsersResponse { Names = { sync.Names() } });

    /// <summary>Imports a user whom only streams knows, so that nobody else takes the name.</summary>
    internal Task ImportAsync(string name, CancellationToken ct) => sync.SyncAsync(name, ct);

    private static void Add(WriteTransaction tx, string name)
    {
        if (StoredAccounts.Find(tx, name)?.Person.Name is { } existing)
        {
            throw existing == name
                ? Refusal.Of(StatusCode.AlreadyExists, $"user '{name}' already exists")
                : Refusal.Invalid($"user '{existing}' already exists: names must differ in more than case");
        }
        StoredAccounts.RequireCapacity(tx);
        StoredAccounts.Add(tx, name);
    }
}
