using Grpc.Core;
using Skep.Api;
using Skep.Store;
using Skep.V1;

namespace Skep.Access.Accounts;

/// <summary>Finds, claims or creates the account for an OpenID Connect login, and gives it the roles of its groups.</summary>
internal static class ProviderAccounts
{
    // The user's name by the hash of issuer and subject. It counts only while that account has the identity.
    private static readonly StoredKind<Person> Index = new("skep.identity.v1", Person.Parser);

    /// <summary>Returns the user, who may be left without a role.</summary>
    /// <param name="isByNameOnly">Whether the console neither maps groups nor trusts addresses, so its users are added by hand.</param>
    public static Person LogIn(WriteTransaction tx, ProviderLogin login, bool isByNameOnly)
    {
        StoredAccount account =
            Index.Find(tx, KeyOf(login.Identity)) is { } known && StoredAccounts.Find(tx, known.Name) is { } bound
            && login.Identity.Equals(bound.Identity) ? bound : Claim(tx, login, isByNameOnly);
        if (login.MapsGroups)
        {
            // A role that an administrator has given for a label takes precedence.
            List<Grant> given = [.. account.Person.Grants.Except(account.GroupGrants)];
            account.GroupGrants.Clear();
            account.GroupGrants.Add(login.Grants.ExceptBy(given.Select(static g => g.Label), static g => g.Label));
            account.Person.Grants.Clear();
            account.Person.Grants.Add(given.Concat(account.GroupGrants).OrderBy(static g => g.Label, StringComparer.Ordinal));
        }
        StoredAccounts.Put(tx, account);
        return account.Person;
    }

    /// <summary>Lets the next login with this name claim the user.</summary>
    public static Person Allow(WriteTransaction tx, string name)
    {
        StoredAccount account = StoredAccounts.Find(tx, name) ?? NewAccount(tx, name);
        if (account.Identity is not null)
        {
            Unbind(tx, account);
            StoredAccounts.RevokeAccess(tx, account.Person.Name);
        }
        account.AllowsOpenid = true;
        StoredAccounts.Put(tx, account);
        return account.Person;
    }

    public static void Unbind(WriteTransaction tx, StoredAccount account)
    {
        Index.Remove(tx, KeyOf(account.Identity ?? new()));
        account.Identity = null;
    }

    public static RpcException NoRole(string name, bool mapsGroups = false) => Refusal.Denied(
        $"{LogText.Printable(name)} has no role in the console: an administrator must assign one (swarmctl user role)"
        + (mapsGroups ? ", or map one of the user's groups with --console-openid-role" : ""));

    private static StoredAccount Claim(WriteTransaction tx, ProviderLogin login, bool isByNameOnly)
    {
        StoredAccount account = StoredAccounts.Find(tx, login.Name) switch
        {
            null => login.Grants.Count > 0 ? NewAccount(tx, login.Name) : throw NoRole(login.Name, login.MapsGroups),
            { Identity: null } free when free.AllowsOpenid || (isByNameOnly && (login.IsVerifiedEmail || !free.HasAllowsOpenid)) => free,
            var taken => throw Refusal.Denied(
                $"user {taken.Person.Name} {(taken.Identity is null ? "is a local user" : "belongs to another account at a provider")}: "
                + "if it is yours, an administrator must allow this login with swarmctl user openid"),
        };
        (account.Identity, account.AllowsOpenid) = (login.Identity, false);
        Index.Put(tx, KeyOf(login.Identity), new() { Name = account.Person.Name });
        return account;
    }

    // Addresses may have apostrophes. Streams rejects these, but such a user has no password.
    private static StoredAccount NewAccount(IStoreView view, string name)
    {
        if (UserNames.Validate(name.Replace('\'', '_')) is { } error)
        {
            throw Refusal.Invalid(LogText.Printable(error));
        }
        StoredAccounts.RequireCapacity(view);
        return new() { Person = new() { Name = name } };
    }

    private static string KeyOf(ProviderIdentity identity) => Tokens.Hash($"{identity.Issuer}\n{identity.Subject}");
}
