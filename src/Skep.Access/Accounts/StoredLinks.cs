using Google.Protobuf.WellKnownTypes;
using Skep.Store;
using Skep.V1;

namespace Skep.Access.Accounts;

/// <summary>The links that log in once, in the store.</summary>
internal static class StoredLinks
{
    // A further link for the same purpose replaces the oldest.
    private const int MaxForOnePurpose = 20;

    private static readonly StoredKind<StoredLink> Stored = new("skep.link.v1", StoredLink.Parser);

    public static void Add(WriteTransaction tx, string link, MakeLinkRequest purpose, DateTimeOffset now)
    {
        Stored.RemoveWhere(tx, MaxForOnePurpose, l => l.ExpiresAt.ToDateTimeOffset() <= now);
        List<(string Key, StoredLink Value)> alike = Stored.All(tx).FindAll(l => l.Value.Request.Equals(purpose));
        if (alike.Count >= MaxForOnePurpose)
        {
            Stored.Remove(tx, alike.MinBy(static l => l.Value.ExpiresAt).Key);
        }
        Stored.Put(tx, Tokens.Hash(link), new StoredLink { Request = purpose, ExpiresAt = (now + LifetimeOf(purpose)).ToTimestamp() });
    }

    /// <summary>What a link is for.</summary>
    /// <exception cref="Grpc.Core.RpcException">Unauthenticated: it does not work.</exception>
    public static MakeLinkRequest PurposeOf(IStoreView view, string link, DateTimeOffset now) =>
        Stored.Find(view, Tokens.Hash(link)) is { } stored && stored.ExpiresAt.ToDateTimeOffset() > now
            ? stored.Request
            : throw Refusal.NotLoggedIn("this link has been used, or has expired: create another with swarmctl console --link");

    /// <summary>Uses a link up.</summary>
    public static void Use(WriteTransaction tx, string link, DateTimeOffset now)
    {
        _ = PurposeOf(tx, link, now);
        Stored.Remove(tx, Tokens.Hash(link));
    }

    public static void Withdraw(WriteTransaction tx, MakeLinkRequest purpose) =>
        Stored.RemoveWhere(tx, MaxForOnePurpose, l => l.Request.Equals(purpose));

    private static TimeSpan LifetimeOf(MakeLinkRequest purpose) => purpose.PurposeCase switch
    {
        MakeLinkRequest.PurposeOneofCase.FirstAdministrator => TimeSpan.FromDays(1),
        MakeLinkRequest.PurposeOneofCase.Guest => TimeSpan.FromHours(1),
        _ => TimeSpan.FromMinutes(1), // a browser follows it immediately
    };
}
