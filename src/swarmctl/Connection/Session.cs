using System.CommandLine;
using Docker.Swarmkit.V1;

namespace Swarmctl.Connection;

/// <summary>One invocation of a command that calls a manager.</summary>
internal sealed class Session(ParseResult parsed, ControlConnection connection, CommandEnvironment around) : CommandRun(parsed, around)
{
    public Control.ControlClient Control => connection.Control;

    public ControlConnection Connection => connection;

    public TextWriter Errors => Around.Error;

    public DateTimeOffset Now => Time.GetUtcNow();

    public TimeProvider Time => Around.Time;

    public NameResolver Names { get; } = new(connection.Control, parsed.GetValue(GlobalFlags.NoResolve));

    /// <summary>Whether a part of the command has failed; the exit code then says so.</summary>
    public bool HasFailed { get; private set; }

    /// <summary>The exit code if nothing failed: 0, or that of a command that ran in a task.</summary>
    public int ExitCode { get; set; }

    /// <summary>Reports that a part of the command has failed; the other parts continue.</summary>
    public void Fail(string why)
    {
        HasFailed = true;
        Errors.WriteLine("Error: " + why);
    }
}
