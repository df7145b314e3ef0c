using System.CommandLine;
using System.CommandLine.Parsing;

namespace Swarmctl.Connection;

/// <summary>The flags that every command has.</summary>
internal static class GlobalFlags
{
    public const string SocketVariable = "SWARM_SOCKET";
    public const string UsualSocket = "/var/run/swarmd.sock";

    public static readonly Option<string> Socket = new("--socket", "-s")
    {
        Description =
            "Socket to connect to the Swarm manager, ssh://user@host for a manager on another machine, or a console's https:// URL with "
            + "$SWARM_TOKEN (default \"/var/run/swarmd.sock\", or $SWARM_SOCKET)",
        DefaultValueFactory = _ => Environment.GetEnvironmentVariable(SocketVariable) is { Length: > 0 } socket ? socket : UsualSocket,
        Recursive = true,
        HelpName = "string",
    };

    public static readonly Option<string> Context = new("--context")
    {
        Description = "Saved context to use in place of the current one (or $SWARM_CONTEXT)",
        Recursive = true,
        HelpName = "string",
    };

    public static readonly Option<bool> NoResolve = new("--no-resolve", "-n")
    {
        Description = "Do not try to map IDs to Names when displaying them",
        Recursive = true,
    };

    public static readonly Option<string> Format = new("--format")
    {
        Description = "Output format: table or json",
        DefaultValueFactory = _ => "table",
        Recursive = true,
        HelpName = "string",
        CompletionSources = { "table", "json" },
        Validators =
        {
            result =>
            {
                if (result.Tokens is [.., { Value: not ("table" or "json") and string given }])
                {
                    result.AddError($"invalid argument \"{given}\" for --format: expected table or json");
                }
            },
        },
    };

    /// <summary>The default of a flag that names servers. The variable may be of another cluster than <c>--context</c>.</summary>
    public static string? ServersIn(string variable, ArgumentResult flag) =>
        flag.GetResult(Context) is null && Environment.GetEnvironmentVariable(variable) is { Length: > 0 } servers ? servers : null;
}
