using System.CommandLine;
using System.CommandLine.Parsing;
using Docker.Swarmkit.V1;
using Google.Protobuf;
using Grpc.Core;
using Swarmctl.Output;

namespace Swarmctl.Connection;

/// <summary>
/// Makes commands that run over a connection, and reports failures the way SwarmKit's do: <c>Error: …</c>, exit code 255.
/// </summary>
internal static class CommandFactory
{
    /// <summary>The exit code of a failed command.</summary>
    public const int FailureExitCode = 255;

    // The exit code that shells report for a program ended by an interrupt.
    private const int InterruptedExitCode = 130;

    /// <summary>
    /// The positional arguments of a command. The command itself checks their number, so that its error message can say more.
    /// </summary>
    public static Argument<string[]> Words(string name) => new(name) { Arity = ArgumentArity.ZeroOrMore, HelpName = name };

    /// <summary>The positional arguments of a subcommand, such as <c>streams create</c>.</summary>
    /// <exception cref="UserException">There are too few or too many.</exception>
    public static string[] Given(ParseResult flags, Argument<string[]> words, int min, int max, string usage)
    {
        string[] given = flags.GetValue(words) ?? [];
        string name = flags.CommandResult.Command.Name;
        for (var group = flags.CommandResult.Parent as CommandResult; group?.Parent is not null; group = group.Parent as CommandResult)
        {
            name = $"{group.Command.Name} {name}";
        }
        return given.Length >= min && given.Length <= max
            ? given
            : throw new UserException($"expected: swarmctl {name} {usage}");
    }

    public static Command Make(string name, string description, Func<Session, CancellationToken, Task> run, params Symbol[] parts)
    {
        var command = new Command(name, description);
        foreach (Symbol part in parts)
        {
            if (part is Argument argument)
            {
                command.Arguments.Add(argument);
            }
            else
            {
                command.Options.Add((Option)part);
            }
        }
        command.SetAction((parsed, ct) => RunAsync(parsed, run, ct));
        return command;
    }

    public static Command Group(string name, string description, params Command[] verbs)
    {
        var command = new Command(name, description);
        foreach (Command verb in verbs)
        {
            command.Subcommands.Add(verb);
        }
        return command;
    }

    public static Command Alias(this Command command, params string[] names)
    {
        foreach (string name in names)
        {
            command.Aliases.Add(name);
        }
        return command;
    }

    /// <summary>The single argument of a command.</summary>
    public static string One(this Session session, Argument<string[]> words, string missing)
    {
        string[] given = session.Flags.GetValue(words) ?? [];
        return given.Length switch
        {
            0 => throw new UserException(missing),
            1 => given[0],
            _ => throw new UserException($"{session.Flags.CommandResult.Command.Name} command takes exactly 1 argument"),
        };
    }

    /// <summary>The arguments of a command that takes one or more.</summary>
    public static string[] Some(this Session session, Argument<string[]> words, string missing) =>
        session.Flags.GetValue(words) is { Length: > 0 } given ? given : throw new UserException(missing);

    /// <summary>
    /// Does the same for every argument, one after the other. If one fails, its error is printed and the others continue.
    /// </summary>
    public static async Task EachAsync(this Session session, IEnumerable<string> words, Func<string, Task> act)
    {
        foreach (string word in words)
        {
            try
            {
                await act(word);
            }
            catch (UserException e)
            {
                session.Fail(e.Message);
            }
            catch (RpcException e) when (ControlConnection.WhyUnreachable(e, session.Connection.Socket) is null)
            {
                session.Fail(e.Status.Detail);
            }
        }
    }

    /// <summary>Awaits a call that Docker's managers and those of 0.2.0 lack.</summary>
    public static async Task<T> OrUnsupportedAsync<T>(this AsyncUnaryCall<T> call)
    {
        try
        {
            return await call;
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.Unimplemented)
        {
            throw new UserException("this command needs Skep 0.3 or later on the managers: upgrade them (swarmctl cluster upgrade)");
        }
    }

    /// <summary>Writes messages as a table, or as one JSON array.</summary>
    public static void WriteList<T>(this Session session, IEnumerable<T> items, string[] header, Func<T, string[]> cells)
        where T : class, IMessage
    {
        if (session.Json)
        {
            session.WriteJson(items);
            return;
        }
        TabText table = TabText.ForList().Header(header);
        foreach (T item in items)
        {
            table.Line(string.Join('\t', cells(item).Select(OneLine.Of)));
        }
        session.Output.Write(table);
    }

    /// <summary>Whether the user gave the flag.</summary>
    public static bool Has(this Session session, Option option) => session.Flags.GetResult(option) is { Implicit: false };

    public static void WriteJson(this Session session, IMessage message) => session.Output.WriteLine(JsonText.Of(message));

    /// <summary>Writes messages as one JSON array.</summary>
    public static void WriteJson(this Session session, IEnumerable<IMessage> messages) =>
        session.Output.WriteLine(JsonText.Of(messages));

    private static async Task<int> RunAsync(ParseResult parsed, Func<Session, CancellationToken, Task> run, CancellationToken ct)
    {
        var around = (CommandEnvironment)parsed.InvocationConfiguration;
        var address = ManagerAddress.Of(parsed);
        try
        {
            using var connection = new ControlConnection(address, around.WarnOfStale);
            var session = new Session(parsed, connection, around);
            await run(session, ct);
            return session.HasFailed ? FailureExitCode : session.ExitCode;
        }
        catch (RpcException e)
        {
            throw new UserException(ControlConnection.Unreachable(e, address.Socket) ?? e.Status.Detail);
        }
        catch (UnauthorizedAccessException e)
        {
            throw new UserException(e.Message);
        }
        catch (OperationCanceledException)
        {
            return InterruptedExitCode;
        }
    }
}
