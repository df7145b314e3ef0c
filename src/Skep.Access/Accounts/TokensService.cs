using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Skep.Api;
using Skep.Store;
using Skep.V1;

namespace Skep.Access.Accounts;

/// <summary>Creates, lists and revokes API tokens.</summary>
public sealed class TokensService(ClusterStore store, TimeProvider time) : ApiTokens.ApiTokensBase
{
    private const int MaxTokens = 5_000;

    private static readonly TimeSpan DefaultLifetime = TimeSpan.FromDays(90);
    private static readonly TimeSpan MaxLifetime = TimeSpan.FromDays(3_650);

    public override async Task<CreateTokenResponse> Create(CreateTokenRequest request, ServerCallContext context)
    {
        if (!ObjectNames.IsPlain(request.Name))
        {
            throw Refusal.Invalid($"invalid token name: expected {ObjectNames.PlainRule}");
        }
        double seconds = request.Lifetime?.Seconds ?? DefaultLifetime.TotalSeconds;
        if (seconds < 1 || seconds > MaxLifetime.TotalSeconds)
        {
            throw Refusal.Invalid($"the token's lifetime is out of range: expected 1 second to {MaxLifetime.TotalDays} days");
        }
        DateTimeOffset now = time.GetUtcNow();
        var token = new ApiToken
        {
            Name = request.Name,
            User = request.User,
            CreatedBy = Principal.Of(context).Name,
            CreatedAt = now.ToTimestamp(),
            ExpiresAt = now.AddSeconds(seconds).ToTimestamp(),
        };
        string secret = StoredTokens.Prefix + Tokens.New();
        await store.WriteAsync(tx => Add(tx, token, secret));
        return new() { Secret = secret, Token = token };
    }

    public override Task<ListTokensResponse> List(ListTokensRequest request, ServerCallContext context)
    {
        IEnumerable<ApiToken> tokens = StoredTokens.Kind.All(store.CaptureLists()).Select(static t => t.Value.Token)
            .Where(token => IsOf(token, request.User)).OrderBy(static token => token.Name, StringComparer.OrdinalIgnoreCase);
        return Task.FromResult(new ListTokensResponse { Tokens = { tokens } });
    }

    public override async Task<RemoveTokenResponse> Remove(RemoveTokenRequest request, ServerCallContext context)
    {
        await store.WriteAsync(tx => StoredTokens.Kind.Remove(
            tx,
            StoredTokens.Kind.All(tx).Find(t => IsNamed(t.Value.Token, request.Name) && IsOf(t.Value.Token, request.User)).Key
                ?? throw Refusal.Of(StatusCode.NotFound, "there is no token of this name: see swarmctl token ls")));
        return new();
    }

    public override async Task<RecordTokenUseResponse> RecordUse(RecordTokenUseRequest request, ServerCallContext context)
    {
        await store.WriteAsync(tx =>
        {
            if (StoredTokens.Kind.Find(tx, request.Hash) is { } stored)
            {
                stored.Token.LastUsedAt = time.GetUtcNow().ToTimestamp();
                StoredTokens.Kind.Put(tx, request.Hash, stored);
            }
        });
        return new();
    }

    private static bool IsOf(ApiToken token, string user) => user.Length == 0 || token.User == user;

    private static bool IsNamed(ApiToken token, string name) => token.Name.Equals(name, StringComparison.OrdinalIgnoreCase);

    private static void Add(WriteTransaction tx, ApiToken token, string secret)
    {
        StoredAccount account = StoredAccounts.Get(tx, token.User);
        List<ApiToken> all = StoredTokens.Kind.All(tx).ConvertAll(static t => t.Value.Token);
        if (all.Exists(other => IsNamed(other, token.Name)))
        {
            throw Refusal.Of(StatusCode.AlreadyExists, $"token {token.Name} already exists: remove it, or choose another name");
        }
        if (all.Count >= MaxTokens || all.Count(other => other.User == token.User) >= StoredTokens.MaxPerUser)
        {
            throw Refusal.TooMuch($"the limit is {StoredTokens.MaxPerUser} tokens per user and {MaxTokens} in total: remove expired ones");
        }
        if (account.Id.Length == 0)
        {
            account.Id = Ids.New();
            StoredAccounts.Put(tx, account);
        }
        StoredTokens.Kind.Put(tx, Tokens.Hash(secret), new() { Token = token, AccountId = account.Id });
    }
}
