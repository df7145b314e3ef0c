using System.CommandLine;
using Docker.Swarmkit.V1;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Flags;

namespace Swarmctl.Tasks;

/// <summary><c>swarmctl exec TASK COMMAND [ARG…]</c>: runs a command in a task, on whichever node that is.</summary>
internal static class ExecCommand
{
    public const string Name = "exec";

    private static readonly Argument<string[]> Words = CommandFactory.Words("task command [arg...]");
    private static readonly Option<string[]> Env = CommonFlags.List("--env", "Environment variables, as NAME=VALUE").Alias("-e");
    private static readonly Option<string> User = CommonFlags.Text("--user", "User to run as (default: the task's)").Alias("-u");
    private static readonly Option<string> Directory = CommonFlags.Text("--workdir", "Working directory (default: the task's)").Alias(
        "-w");
    private static readonly Option<bool> Terminal = new("--tty", "-t")
    {
        Description = "Allocate a pseudo-TTY (default: if standard input and output are terminals)",
    };
    private static readonly Option<bool> Interactive = new("--interactive", "-i")
    {
        Description = "Accepted for compatibility with docker exec; standard input is always attached",
    };

    public static Command Make() => CommandFactory.Make(
        Name, "Run a command in a running task on any node", RunAsync, Words, Env, Interactive, Terminal, User, Directory);

    private static async Task RunAsync(Session s, CancellationToken ct)
    {
        string[] words = s.Flags.GetValue(Words) ?? [];
        if (words.Length < 2)
        {
            throw new UserException("exec needs a task and a command, such as: swarmctl exec web.1 ls /");
        }

        bool isTerminal = s.Has(Terminal) ? s.Flags.GetValue(Terminal) : s.Around.InputIsTerminal() && s.Around.IsTerminal();
        SwarmTask task = await RunningTask.FindAsync(s, words[0], ct, orStarting: true);
        var exec = new ExecRequest
        {
            Command = { words[1..] },
            Env = { s.Flags.GetValue(Env) ?? [] },
            User = s.Flags.GetValue(User) ?? "",
            Dir = s.Flags.GetValue(Directory) ?? "",
            Terminal = isTerminal ? RawTerminal.Size() : null,
        };
        ConnectionEnd? end = await CommandStreams.RelayAsync(s, task.Id, exec, ct);
        CommandStreams.Conclude(
            s, end ?? throw new UserException("the connection to the task was lost: the command may still run for a moment; run it again"));
    }
}
