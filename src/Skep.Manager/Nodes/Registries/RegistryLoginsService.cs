using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Skep.Api;
using Skep.Registries;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Registries;

/// <summary>Stores, lists and removes the cluster's registry logins.</summary>
public sealed class RegistryLoginsService(ClusterStore store, TimeProvider time) : RegistryLogins.RegistryLoginsBase
{
    internal const int MaxLogins = 100;
    internal const int MaxUsernameLength = 255;

    // The key of a cloud's service account, which serves as a password, has about 3,000 characters.
    internal const int MaxPasswordLength = 16 * 1024;

    public override async Task<PutLoginResponse> Put(ClusterLogin request, ServerCallContext context)
    {
        string registry = RegistryOf(request.Registry);
        if (request.Username.Length is 0 or > MaxUsernameLength || request.Username.Any(static c => c == ':' || char.IsControl(c)))
        {
            throw Refusal.Invalid($"invalid username: expected 1 to {MaxUsernameLength} characters, without a colon or control character");
        }
        if (request.Password.Length is 0 or > MaxPasswordLength)
        {
            throw Refusal.Invalid($"the password has {request.Password.Length} characters: expected 1 to {MaxPasswordLength}");
        }
        var login = new ClusterLogin
        {
            Registry = registry,
            Username = request.Username,
            Password = request.Password,
            UpdatedAt = time.GetUtcNow().ToTimestamp(),
        };
        await WriteAsync(tx => StoredLogins.Kind.Put(
            tx,
            registry,
            StoredLogins.Kind.All(tx).Count(l => l.Key != registry) < MaxLogins
                ? login
                : throw Refusal.Precondition($"the cluster has {MaxLogins} logins, the limit; remove one with swarmctl registry logout")));
        return new();
    }

    public override async Task<RemoveLoginResponse> Remove(RemoveLoginRequest request, ServerCallContext context)
    {
        string registry = RegistryOf(request.Registry);
        await WriteAsync(tx => StoredLogins.Kind.Remove(
            tx,
            StoredLogins.Kind.Find(tx, registry)?.Registry
                ?? throw Refusal.NotFound($"the cluster has no login for {registry}; swarmctl registry ls lists its logins")));
        return new();
    }

    public override Task<ListLoginsResponse> List(ListLoginsRequest request, ServerCallContext context) =>
        Task.FromResult(new ListLoginsResponse
        {
            Logins =
            {
                store.Read(StoredLogins.Kind.All).OrderBy(static l => l.Key, StringComparer.Ordinal).Select(
                    static l => new ClusterLogin { Registry = l.Key, Username = l.Value.Username, UpdatedAt = l.Value.UpdatedAt }),
            },
        });

    private static string RegistryOf(string text) => RegistryAddress.DomainOf(text)
        ?? throw Refusal.Invalid($"invalid registry {UserText.Quote(UserText.Short(text))}: {RegistryAddress.Expected}");

    private async Task WriteAsync(Action<WriteTransaction> change)
    {
        try
        {
            await store.UpdateAsync(change);
        }
        catch (StoreException e)
        {
            throw Refusal.From(e);
        }
    }
}
