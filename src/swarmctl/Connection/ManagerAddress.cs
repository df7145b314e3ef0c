using System.CommandLine;

namespace Swarmctl.Connection;

/// <summary>How to reach a manager: a control socket, an ssh:// address, or a console's URL with its credentials.</summary>
/// <param name="TokenFile">Null to use <c>SWARM_TOKEN</c>.</param>
/// <param name="CaFile">Null to use <c>SWARM_CA_FILE</c>.</param>
internal sealed record ManagerAddress(string Socket, string? TokenFile = null, string? CaFile = null)
{
    public const string ContextVariable = "SWARM_CONTEXT";

    /// <summary>Whether only an earlier <c>context use</c> has chosen it.</summary>
    public bool IsSavedChoice { get; init; }

    /// <summary>A flag wins over a variable, and a variable over the saved choice.</summary>
    /// <exception cref="UserException">The context does not exist, or the flags contradict each other.</exception>
    public static ManagerAddress Of(ParseResult flags)
    {
        var given = new ManagerAddress(flags.GetValue(GlobalFlags.Socket)!);
        string? context = flags.GetValue(GlobalFlags.Context);
        if (flags.GetResult(GlobalFlags.Socket) is { Implicit: false })
        {
            return context is null ? given : throw new UserException("--socket and --context both name a manager: specify one of them");
        }
        var environment = (CommandEnvironment)flags.InvocationConfiguration;
        if (context is null && environment.Variable(GlobalFlags.SocketVariable) is { Length: > 0 })
        {
            return given;
        }
        var saved = SavedContexts.Load(environment);
        context ??= environment.Variable(ContextVariable) is { Length: > 0 } named ? named : null;
        return context is not null
            ? saved.Get(context)
            : saved.Get(saved.Current) with { IsSavedChoice = saved.Current != SavedContexts.Default };
    }
}
