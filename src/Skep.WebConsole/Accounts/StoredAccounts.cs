using System.Text;
using Skep.Store;
using Skep.V1;

namespace Skep.WebConsole.Accounts;

/// <summary>The users' password hashes and roles in the store. A name is found in any letter case.</summary>
internal static class StoredAccounts
{
    private const int MaxGrants = 32;

    private static readonly StoredKind<StoredAccount> Stored = new("skep.account.v1", StoredAccount.Parser);

    /// <summary>The grant of the first administrator, and of people who have the control socket.</summary>
    public static Grant AllRights => new() { Role = Grant.Types.Role.Administrator, Shell = true, Screens = true, Secrets = true };

    // Some letters beyond ASCII have a lower case within it.
    public static StoredAccount? Find(IStoreView view, string name) => Ascii.IsValid(name) ? Stored.Find(view, KeyOf(name)) : null;

    public static bool HasAdministrator(IStoreView view) => Stored.All(view).Any(static a => a.Value.Person.Grants.Any(Administers));

    /// <summary>Whether a resource is the account of a user who has a role, and does not administer the whole cluster.</summary>
    public static bool IsRestricted(Docker.Swarmkit.V1.Resource resource) =>
        Stored.Read(resource)?.Value.Person.Grants is { Count: > 0 } grants && !grants.Any(Administers);

    /// <summary>Gives a user a password, and ends the sessions that the former one began.</summary>
    public static void SetPassword(WriteTransaction tx, string name, PasswordHash password)
    {
        StoredAccount account = FindOrNew(tx, name);
        account.Password = password;
        Stored.Put(tx, KeyOf(name), account);
        StoredSessions.EndAll(tx, name);
    }

    /// <summary>Replaces or removes a user's grant for its label.</summary>
    public static Person SetGrant(WriteTransaction tx, string name, Grant grant)
    {
        StoredAccount account = FindOrNew(tx, name);
        IEnumerable<Grant> grants = account.Person.Grants.Where(g => g.Label != grant.Label).Append(grant)
            .Where(static g => g.Role != Grant.Types.Role.None).OrderBy(static g => g.Label, StringComparer.Ordinal);
        account.Person = new Person { Name = name, Grants = { grants } };
        if (account.Person.Grants.Count > MaxGrants)
        {
            throw Refusal.Invalid($"{name} has {MaxGrants} roles, and can have no more: give the services a label that they share");
        }
        Stored.Put(tx, KeyOf(name), account);
        if (Administers(grant))
        {
            StoredLinks.Withdraw(tx, new MakeLinkRequest { FirstAdministrator = true });
        }
        return account.Person;
    }

    /// <summary>Removes everything by which a user could act, so that a later user of that name inherits nothing.</summary>
    public static void Remove(WriteTransaction tx, string name)
    {
        if (Find(tx, name)?.Person.Name == name)
        {
            Stored.Remove(tx, KeyOf(name));
            StoredSessions.EndAll(tx, name);
            StoredLinks.Withdraw(tx, new MakeLinkRequest { User = name });
        }
    }

    private static bool Administers(Grant grant) => grant is { Role: Grant.Types.Role.Administrator, Label: "" };

    private static StoredAccount FindOrNew(IStoreView view, string name) => Find(view, name) ?? new() { Person = new() { Name = name } };

    private static string KeyOf(string name) => name.ToLowerInvariant();
}
