using System.CommandLine;
using System.Security.Cryptography;
using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Flags;
using Swarmctl.Output;
using Client = Skep.V1.Users.UsersClient;

namespace Swarmctl.Users;

/// <summary><c>swarmctl user …</c>: the cluster's users.</summary>
internal static class UserCommands
{
    // Letters and digits that cannot be confused.
    private const string PasswordLetters = "abcdefghijkmnpqrstuvwxyzABCDEFGHJKLMNPQRSTUVWXYZ23456789";
    private const int PasswordLength = 32;

    private static readonly Argument<string[]> Name = CommandFactory.Words("NAME");
    private static readonly Option<string> From = CommonFlags.Text(
        "--password-file", "File with the password, - for standard input (default: prompt, or generate and print one)");
    private static readonly Option<string> For = CommonFlags.Text(
        "--for", "Where the password is valid: all, or console for no SCRAM credential (default: all, or unchanged)");

    public static Command All() => CommandFactory.Group(
        "user", "Manage users of the console and of streams",
        CommandFactory.Make("add", "Add a user", (s, ct) => PutAsync(s, isNew: true, ct), Name, From, For),
        CommandFactory.Make("ls", "List users with their roles in the console", ListAsync),
        CommandFactory.Make("openid", "Let the next OpenID Connect login with this name claim or create the user", AllowAsync, Name),
        CommandFactory.Make("password", "Change a user's password", (s, ct) => PutAsync(s, isNew: false, ct), Name, From, For),
        RoleCommand.Make(),
        RemoveCommand.Make(
            "Remove users with their roles and ACLs, and disconnect them", Name, "remove command takes at least one user", RemoveAsync));

    private static async Task PutAsync(Session s, bool isNew, CancellationToken ct)
    {
        string name = s.One(Name, "expected the name of the user");
        var request = new PutUserRequest { Name = name, IsNew = isNew };
        if (s.Has(For))
        {
            request.ForStreams = Choice.Of(s, For, "all", "console") == "all";
        }
        string? given = s.Flags.GetValue(From) is { } file ? PasswordFile.Read(file, From.Name)
            : TerminalSecret.Ask($"Password for {name} (empty to generate one): ");
        string password = string.IsNullOrEmpty(given) ? RandomNumberGenerator.GetString(PasswordLetters, PasswordLength) : given;
        request.Password = password;
        await ClientOf(s).PutAsync(request, cancellationToken: ct);
        if (!s.Json)
        {
            s.Output.WriteLine(string.IsNullOrEmpty(given) ? password : name);
            return;
        }
        s.WriteJson(new PutUserRequest { Name = name, Password = string.IsNullOrEmpty(given) ? password : "" });
    }

    private static async Task AllowAsync(Session s, CancellationToken ct)
    {
        Person user = await new People.PeopleClient(s.Connection.Invoker)
            .AllowOpenIdAsync(new() { Name = s.One(Name, "expected the name of the user") }, cancellationToken: ct).OrUnsupportedAsync();
        s.Output.WriteLine(s.Json ? JsonText.Of(user) : user.Name);
    }

    private static async Task ListAsync(Session s, CancellationToken ct)
    {
        var client = new People.PeopleClient(s.Connection.Invoker);
        var users = new List<Person>();
        ListPeopleResponse page;
        do
        {
            page = await client.ListAsync(new() { Offset = (uint)users.Count, Limit = Paging.MaxLimit }, cancellationToken: ct);
            users.AddRange(page.People);
        }
        while (users.Count < page.Total);
        if (s.Json)
        {
            s.WriteJson(users);
            return;
        }
        TabText table = TabText.ForList().Header("Name", "Console");
        foreach (Person user in users)
        {
            table.Line($"{user.Name}\t{GrantText.Of(user)}");
        }
        s.Output.Write(table);
    }

    private static async Task<string> RemoveAsync(Session s, string name, CancellationToken ct)
    {
        await ClientOf(s).RemoveAsync(new RemoveUserRequest { Name = name }, cancellationToken: ct);
        return name;
    }

    private static Client ClientOf(Session s) => new(s.Connection.Invoker);
}
