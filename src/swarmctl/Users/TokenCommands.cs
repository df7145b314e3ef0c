using System.CommandLine;
using System.Globalization;
using Docker.Swarmkit.V1;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Flags;
using Swarmctl.Output;
using Client = Skep.V1.ApiTokens.ApiTokensClient;

namespace Swarmctl.Users;

/// <summary><c>swarmctl token …</c></summary>
internal static class TokenCommands
{
    private static readonly Argument<string[]> Name = CommandFactory.Words("NAME");
    private static readonly Option<string> User = CommonFlags.Text("--user", "User whose permissions the token has");
    private static readonly Option<string> Expires = CommonFlags.Text("--expires", "Lifetime, such as 12h (default 90d)", "duration");

    public static Command All() => CommandFactory.Group(
        "token", "Manage API tokens for automation",
        CommandFactory.Make("create", "Create a token, and print it once", CreateAsync, Name, User, Expires),
        CommandFactory.Make("ls", "List tokens", ListAsync),
        RemoveCommand.Make("Revoke tokens", Name, "token name missing", RemoveAsync));

    private static async Task CreateAsync(Session s, CancellationToken ct)
    {
        var request = new CreateTokenRequest
        {
            Name = s.One(Name, "token name missing"),
            User = s.Flags.GetValue(User) ?? throw new UserException("--user is mandatory: a token has the permissions of a user"),
            Lifetime = s.Flags.GetValue(Expires) switch
            {
                null => null,
                [.. var count, 'd'] when uint.TryParse(count, CultureInfo.InvariantCulture, out uint days) =>
                    new() { Seconds = days * TimeSpan.SecondsPerDay },
                _ => CommonFlags.Duration(s, Expires),
            },
        };
        CreateTokenResponse created = await ClientOf(s).CreateAsync(request, cancellationToken: ct).OrUnsupportedAsync();
        s.Output.WriteLine(s.Json ? JsonText.Of(created) : created.Secret);
    }

    private static async Task ListAsync(Session s, CancellationToken ct) => s.WriteList(
        (await ClientOf(s).ListAsync(new(), cancellationToken: ct).OrUnsupportedAsync()).Tokens,
        ["Name", "User", "Created", "Created By", "Expires", "Last Used"],
        t =>
        [
            t.Name, t.User, HumanTime.Ago(t.CreatedAt, s.Now), t.CreatedBy, ExpiryOf(t.ExpiresAt.ToDateTimeOffset(), s.Now),
            t.LastUsedAt is null ? "" : HumanTime.Ago(t.LastUsedAt, s.Now),
        ]);

    private static string ExpiryOf(DateTimeOffset at, DateTimeOffset now) => $"{at:u}{(at <= now ? " (expired)" : "")}";

    private static async Task<string> RemoveAsync(Session s, string name, CancellationToken ct)
    {
        await ClientOf(s).RemoveAsync(new() { Name = name }, cancellationToken: ct).OrUnsupportedAsync();
        return name;
    }

    private static Client ClientOf(Session s) => new(s.Connection.Invoker);
}
