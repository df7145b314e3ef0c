using Google.Protobuf.WellKnownTypes;
using Skep.Store;
using Skep.V1;

namespace Skep.Access.Accounts;

/// <summary>The sessions in the store. Every manager knows them, so a page can fail over to any.</summary>
internal static class StoredSessions
{
    /// <summary>Beyond this number, a login ends the user's oldest session.</summary>
    public const int MaxPerUser = 50;

    public static readonly TimeSpan Lifetime = TimeSpan.FromHours(12);

    private const int Max = 10_000;

    private static readonly StoredKind<LoginSession> Stored = new("skep.session.v1", LoginSession.Parser);

    public static LoginSession? Find(IStoreView view, string id) => Stored.Find(view, id);

    /// <summary>The sessions that have not expired, the newest first.</summary>
    public static List<LoginSession> Current(IStoreView view, DateTimeOffset now) =>
        [.. Stored.All(view).Select(static s => s.Value).Where(s => !HasExpired(s, now)).OrderByDescending(static s => s.CreatedAt)];

    /// <summary>Stores a session whose id, name and client are set.</summary>
    public static void Begin(WriteTransaction tx, LoginSession session, DateTimeOffset now)
    {
        Stored.RemoveWhere(tx, MaxPerUser, s => HasExpired(s, now) && s.Name != session.Name);
        List<LoginSession> all = [.. Stored.All(tx).Select(static s => s.Value)];
        List<LoginSession> own = all.FindAll(s => s.Name == session.Name);
        if (own.Count >= MaxPerUser)
        {
            End(tx, own.MinBy(static s => s.CreatedAt)!.Id);
        }
        else if (all.Count >= Max && !session.IsGuest)
        {
            throw Refusal.TooMuch($"the cluster has the maximum of {Max} sessions: end some in swarmctl console");
        }
        (session.CreatedAt, session.ExpiresAt) = (now.ToTimestamp(), (now + Lifetime).ToTimestamp());
        Stored.Put(tx, session.Id, session);
    }

    public static void End(WriteTransaction tx, string id) => Stored.Remove(tx, id);

    public static void EndAll(WriteTransaction tx, string name) => Stored.RemoveWhere(tx, MaxPerUser, s => s.Name == name);

    /// <summary>Finds out who shows a token, with the grants of this moment.</summary>
    /// <exception cref="Grpc.Core.RpcException">Unauthenticated: the token is no session's, or not this client's.</exception>
    public static (Person Person, LoginSession Session) Authenticate(IStoreView view, Credentials shown, DateTimeOffset now)
    {
        if (shown.Token.Length == 0)
        {
            throw Refusal.NotLoggedIn("log in first: Logins/LogIn returns the token for the header 'Authorization: Bearer'");
        }
        LoginSession session = shown.Token.StartsWith(StoredTokens.Prefix, StringComparison.Ordinal)
            ? StoredTokens.SessionOf(view, shown.Token, shown.Client) ?? throw Refusal.NotLoggedIn("the token is unknown or was revoked")
            : Find(view, Tokens.Hash(shown.Token)) ?? throw Refusal.NotLoggedIn("the session has ended: log in again");
        if (HasExpired(session, now))
        {
            throw Refusal.NotLoggedIn(session.TokenName.Length > 0
                ? $"token {session.TokenName} expired at {session.ExpiresAt.ToDateTimeOffset():u}: replace it with swarmctl token create"
                : $"the session has expired after {Lifetime.TotalHours} hours: log in again");
        }
        if (!shown.Client.Equals(session.Client))
        {
            throw Refusal.NotLoggedIn("the session was created from another address or in another browser: log in again");
        }
        return (UserOf(view, session) ?? throw Refusal.NotLoggedIn("the user has been removed"), session);
    }

    /// <summary>A session's user with the current grants; null if the user has been removed.</summary>
    public static Person? UserOf(IStoreView view, LoginSession session) => session.IsGuest
        ? new Person { Name = session.Name, Grants = { StoredAccounts.AllPermissions } }
        : StoredAccounts.Find(view, session.Name)?.Person;

    private static bool HasExpired(LoginSession session, DateTimeOffset now) => session.ExpiresAt.ToDateTimeOffset() <= now;
}
