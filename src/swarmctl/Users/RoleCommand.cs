using System.CommandLine;
using Skep.Api;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Flags;

namespace Swarmctl.Users;

/// <summary><c>swarmctl user role NAME ROLE</c>: what a user may do in the console.</summary>
internal static class RoleCommand
{
    private const string Usage = "NAME viewer|operator|administrator|none";

    private static readonly Argument<string[]> Words = CommandFactory.Words(Usage);
    private static readonly Option<string> Label = CommonFlags.Text(
        "--label", "Only for services, secrets, configs and networks with this label (key=value)");
    private static readonly Option<bool> Shell = new("--shell") { Description = "Also allow running commands and copying files in tasks" };
    private static readonly Option<bool> Screens = new("--screens") { Description = "Also allow viewing and using the windows of tasks" };
    private static readonly Option<bool> Secrets = new("--secrets") { Description = "Also allow managing and using secrets" };

    public static Command Make() => CommandFactory.Make(
        "role", "Set a user's role in the console, for the cluster or for one label", RunAsync, Words, Label, Shell, Screens, Secrets);

    private static async Task RunAsync(Session s, CancellationToken ct)
    {
        string[] words = CommandFactory.Given(s.Flags, Words, 2, 2, Usage);
        if (!words[1].All(char.IsAsciiLetter) || !Enum.TryParse(words[1], ignoreCase: true, out Grant.Types.Role role))
        {
            throw new UserException($"there is no role \"{words[1]}\": expected viewer, operator, administrator or none");
        }

        // An unset variable in a script must not turn into a role for the whole cluster.
        if (s.Flags.GetValue(Label) is "")
        {
            throw new UserException("--label is empty: expected key=value, or no --label for the whole cluster");
        }
        var grant = new Grant
        {
            Role = role,
            Label = s.Flags.GetValue(Label) ?? "",
            Shell = s.Flags.GetValue(Shell),
            Screens = s.Flags.GetValue(Screens),
            Secrets = s.Flags.GetValue(Secrets),
        };
        var people = new People.PeopleClient(s.Connection.Invoker);
        Person person = await people.SetRoleAsync(new SetRoleRequest { Name = words[0], Grant = grant }, cancellationToken: ct);
        s.Output.WriteLine(s.Json ? Output.JsonText.Of(person) : $"{person.Name}: {GrantText.Of(person)}");
    }
}
