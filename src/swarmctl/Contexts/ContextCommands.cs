using System.CommandLine;
using System.Text.Json;
using Skep.Api;
using Swarmctl.Connection;
using Swarmctl.Files;
using Swarmctl.Flags;
using Swarmctl.Output;

namespace Swarmctl.Contexts;

/// <summary><c>swarmctl context</c>. These commands call no manager.</summary>
internal static class ContextCommands
{
    private const int MaxNameLength = 64;
    private const int MaxContexts = 1000;

    private static readonly Argument<string[]> Name = CommandFactory.Words("name");
    private static readonly Argument<string[]> NameAndAddress = CommandFactory.Words("name address");
    private static readonly Option<string> TokenFile =
        CommonFlags.Text("--token-file", "For a console's URL: the file with the token", "path");
    private static readonly Option<string> CaFile = CommonFlags.Text("--ca-file", "For a console's URL: the CA to trust", "path");

    public static Command All() => CommandFactory.Group(
        "context", "Save the addresses of clusters, and switch between them",
        Make("create", "Save a control socket, an ssh:// address or a console's URL", Create, NameAndAddress, TokenFile, CaFile),
        Make("ls", "List the contexts", List, words: null),
        Make("remove", "Remove a context", Remove, Name).Alias("rm"),
        Make("use", "Make a context the one that commands use", Use, Name));

    private static Command Make(
        string name, string description, Action<CommandRun, SavedContexts> run, Argument? words, params Option[] options)
    {
        var command = new Command(name, description);
        if (words is not null)
        {
            command.Arguments.Add(words);
        }
        Array.ForEach(options, command.Options.Add);
        command.SetAction(parsed =>
        {
            var environment = (CommandEnvironment)parsed.InvocationConfiguration;
            run(new(parsed, environment), SavedContexts.Load(environment));
        });
        return command;
    }

    private static void Create(CommandRun run, SavedContexts saved)
    {
        string[] given = run.Words(NameAndAddress, 2, 2, "NAME ADDRESS");
        (string name, string socket) = (given[0], given[1]);
        if (name.Length is 0 or > MaxNameLength || !name.All(static c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '.'))
        {
            throw new UserException($"invalid name {UserText.Quote(name)}: expected up to {MaxNameLength} letters, digits, - _ or .");
        }
        if (name == SavedContexts.Default || saved.ByName.ContainsKey(name))
        {
            throw new UserException($"context {name} already exists: choose another name");
        }
        if (saved.ByName.Count >= MaxContexts)
        {
            throw new UserException($"the limit is {MaxContexts} contexts: remove one first");
        }

        (string? tokenFile, string? caFile) = (ExistingFile(run, TokenFile), ExistingFile(run, CaFile));
        bool isUrl = ConsoleHandler.IsFor(socket);
        if (!isUrl && (tokenFile ?? caFile) is not null)
        {
            throw new UserException("--token-file and --ca-file apply only to a console's URL, as in https://HOST:8080");
        }

        // SWARM_TOKEN may be another cluster's.
        if (isUrl && tokenFile is null)
        {
            throw new UserException("a console's URL needs --token-file: save what swarmctl token create prints");
        }
        saved.ByName[name] = new(isUrl || SshConnection.IsFor(socket) ? socket : SocketPath(socket), tokenFile, caFile);
        Save(run, saved);
        run.Output.WriteLine(name);
    }

    private static void List(CommandRun run, SavedContexts saved)
    {
        if (run.Json)
        {
            run.WriteJson(saved.WriteTo);
            return;
        }
        TabText table = TabText.ForList().Header("Name", "Current", "Address");
        foreach (string name in saved.ByName.Keys.Prepend(SavedContexts.Default))
        {
            table.Line($"{OneLine.Of(name)}\t{(name == saved.Current ? "*" : "")}\t{OneLine.Of(saved.Get(name).Socket)}");
        }
        run.Output.Write(table);
        WarnOfVariables(run);
    }

    private static void Remove(CommandRun run, SavedContexts saved)
    {
        string name = run.Words(Name, 1, 1, "NAME")[0];
        if (name == SavedContexts.Default)
        {
            throw new UserException("the default context stands for this machine, and cannot be removed");
        }

        // Otherwise the next command would silently go to another cluster.
        if (name == saved.Current)
        {
            throw new UserException($"context {name} is in use: first choose another with swarmctl context use");
        }
        saved.Get(name);
        saved.ByName.Remove(name);
        Save(run, saved);
        run.Output.WriteLine(name);
    }

    private static void Use(CommandRun run, SavedContexts saved)
    {
        saved.Current = run.Words(Name, 1, 1, "NAME")[0];
        string socket = saved.Get(saved.Current).Socket;
        Save(run, saved);
        run.Output.WriteLine($"Commands now go to {OneLine.Of(socket)}.");
        WarnOfVariables(run);
    }

    private static void WarnOfVariables(CommandRun run)
    {
        string[] variables = [GlobalFlags.SocketVariable, ManagerAddress.ContextVariable, "SWARM_STREAMS", "SWARM_COORDINATION"];
        if (Array.Find(variables, name => run.Around.Variable(name) is { Length: > 0 }) is { } set)
        {
            run.Around.Warn($"{set} is set, and overrides the current context");
        }
    }

    // A context is used from any directory.
    private static string SocketPath(string address) => address.Length == 0 || address.Contains("://", StringComparison.Ordinal)
        ? throw new UserException($"invalid address {UserText.Quote(address)}: expected a path, ssh://user@host or https://HOST:8080")
        : Path.GetFullPath(address);

    private static string? ExistingFile(CommandRun run, Option<string> flag) => run.Flags.GetValue(flag) switch
    {
        null => null,
        var path when File.Exists(path) => Path.GetFullPath(path),
        var path => throw new UserException($"{flag.Name}: {path} does not exist"),
    };

    private static void Save(CommandRun run, SavedContexts saved)
    {
        string path = saved.FilePath ?? throw new UserException("contexts are saved in the home directory: set HOME or XDG_CONFIG_HOME");
        try
        {
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new UserException($"{path} cannot be written: {e.Message}");
        }
        OutputFile.Write(path, OutputFile.Secret, replace: true, run.Around, file =>
        {
            using var json = new Utf8JsonWriter(file, new() { Indented = true });
            saved.WriteTo(json);
        });
    }
}
