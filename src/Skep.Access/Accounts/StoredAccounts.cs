using System.Text;
using Grpc.Core;
using Skep.Api;
using Skep.Store;
using Skep.V1;
using Resource = Docker.Swarmkit.V1.Resource;

namespace Skep.Access.Accounts;

/// <summary>The users in the store, with their roles and console passwords. Lookups ignore case.</summary>
internal static class StoredAccounts
{
    private const int MaxGrants = 32;

    private static readonly StoredKind<StoredAccount> Stored = SharedKinds.Accounts;

    /// <summary>The grant of the first administrator, and of guests who have the control socket.</summary>
    public static Grant AllPermissions => new() { Role = Grant.Types.Role.Administrator, Shell = true, Screens = true, Secrets = true };

    // Some letters beyond ASCII have a lower case within it.
    public static StoredAccount? Find(IStoreView view, string name) => Ascii.IsValid(name) ? Stored.Find(view, KeyOf(name)) : null;

    /// <summary>The user with exactly this name.</summary>
    /// <exception cref="RpcException">NotFound: there is none.</exception>
    public static StoredAccount Get(IStoreView view, string name) => Find(view, name) is { } account && account.Person.Name == name
        ? account
        : throw Refusal.Of(StatusCode.NotFound, $"there is no user '{LogText.Printable(name)}': create one with swarmctl user add");

    public static IEnumerable<string> Names(IStoreLists lists) => Stored.All(lists).Select(static a => a.Value.Person.Name);

    public static IEnumerable<Resource> Resources(IStoreLists lists) => lists.ResourcesOfKind(SharedKinds.Account);

    /// <summary>Adds a user without a password or a role.</summary>
    public static void Add(WriteTransaction tx, string name) => Put(tx, new() { Person = new() { Name = name }, AllowsOpenid = false });

    public static void Put(WriteTransaction tx, StoredAccount account)
    {
        if (account.Person.Grants.Count > MaxGrants)
        {
            throw Refusal.Invalid($"{account.Person.Name} has the maximum of {MaxGrants} roles: give the services a common label");
        }
        Stored.Put(tx, KeyOf(account.Person.Name), account);
        if (account.Person.Grants.Any(Administers))
        {
            StoredLinks.Withdraw(tx, new MakeLinkRequest { FirstAdministrator = true });
        }
    }

    public static void RequireCapacity(IStoreLists view)
    {
        if (Resources(view).Count() >= UserNames.MaxUsers)
        {
            throw Refusal.Invalid($"the cluster has the maximum of {UserNames.MaxUsers} users");
        }
    }

    /// <summary>Throws if replacing a user's grant for its label would leave the cluster without an administrator.</summary>
    public static void RequireAdministratorAfter(IStoreView view, string name, Grant next)
    {
        if (next is { Label: "", Role: < Grant.Types.Role.Administrator }
            && Find(view, name)?.Person is { } user && user.Grants.Any(Administers)
            && !Stored.All(view).Any(a => a.Value.Person.Name != user.Name && a.Value.Person.Grants.Any(Administers)))
        {
            throw Refusal.Of(
                StatusCode.FailedPrecondition, $"{user.Name} is the last administrator: make another user an administrator first");
        }
    }

    public static bool HasAdministrator(IStoreView view) => Stored.All(view).Any(static a => a.Value.Person.Grants.Any(Administers));

    /// <summary>Whether a resource is the account of a user who has a role, and does not administer the whole cluster.</summary>
    public static bool IsRestricted(Resource resource) =>
        Stored.Read(resource)?.Value.Person.Grants is { Count: > 0 } grants && !grants.Any(Administers);

    /// <summary>Sets a user's password, and ends the user's sessions.</summary>
    public static void SetPassword(WriteTransaction tx, string name, PasswordHash password)
    {
        StoredAccount account = Get(tx, name);
        account.Password = password;
        Stored.Put(tx, KeyOf(name), account);
        StoredSessions.EndAll(tx, name);
    }

    /// <summary>Replaces or removes a user's grant for its label.</summary>
    public static Person SetGrant(WriteTransaction tx, string name, Grant grant)
    {
        StoredAccount account = Get(tx, name);
        IEnumerable<Grant> grants = account.Person.Grants.Where(g => g.Label != grant.Label).Append(grant)
            .Where(static g => g.Role != Grant.Types.Role.None).OrderBy(static g => g.Label, StringComparer.Ordinal);
        account.Person = new Person { Name = name, Grants = { grants } };
        account.GroupGrants.Remove(account.GroupGrants.FirstOrDefault(g => g.Label == grant.Label) ?? grant);
        Put(tx, account);
        return account.Person;
    }

    /// <summary>Removes everything by which a user could act, so that a later user of that name inherits nothing.</summary>
    public static void Remove(WriteTransaction tx, string name)
    {
        ProviderAccounts.Unbind(tx, Get(tx, name));
        Stored.Remove(tx, KeyOf(name));
        RevokeAccess(tx, name);
    }

    /// <summary>Removes a user's tokens, sessions and login links.</summary>
    public static void RevokeAccess(WriteTransaction tx, string name)
    {
        StoredTokens.Kind.RemoveWhere(tx, StoredTokens.MaxPerUser, stored => stored.Token.User == name);
        StoredSessions.EndAll(tx, name);
        StoredLinks.Withdraw(tx, new MakeLinkRequest { User = name });
    }

    private static bool Administers(Grant grant) => grant is { Role: Grant.Types.Role.Administrator, Label: "" };

    private static string KeyOf(string name) => name.ToLowerInvariant();
}
