using System.CommandLine;
using Google.Protobuf;
using Grpc.Core;
using Skep.Api;
using Skep.Specs.Notations;
using Skep.Specs.Stacks;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Files;
using Swarmctl.Flags;
using Swarmctl.Output;

namespace Swarmctl.Stacks;

/// <summary><c>swarmctl stack export</c></summary>
internal static class ExportStackCommand
{
    private const UnixFileMode OwnerFile = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    private static readonly Option<string> Output = CommonFlags.Text(
        "--output", "The directory to create (default: the stack's name)", "directory").Alias("-o");
    private static readonly Option<ulong> Deployment = CommonFlags.Count("--deployment", "As in stack history (default: the latest)");

    public static Command Make() => CommandFactory.Make(
        "export", "Write the files and variables of a deployment, including its secrets, to a new directory", RunAsync,
        [ComposeFlags.Name, .. ComposeFlags.ForName, Output, Deployment]);

    private static async Task RunAsync(Session s, CancellationToken ct)
    {
        string name = ComposeFlags.NameOf(s);
        GetStackSourceResponse response = await GetAsync(s, name, ct);
        StackSource source = response.Source;
        if (SourceRules.WhyInvalid(source) is { } invalid)
        {
            throw new UserException($"the manager has sent an invalid source: {invalid}");
        }
        string given = s.Flags.GetValue(Output) is { Length: > 0 } chosen ? chosen : name;
        string directory = Path.GetFullPath(given, s.Around.WorkingDirectory());
        string variables = VariablesPathOf(source);
        NewDirectory.Write(
            directory,
            [.. source.Files, new() { Path = variables, Data = ByteString.CopyFromUtf8(source.Variables), Mode = (uint)OwnerFile }]);
        WarnAboutDifferences(s, source);
        if (response.ChangedJobs.Count > 0)
        {
            s.Around.Warn(
                OneLine.Of($"deploying the export runs these jobs as its files describe them: {UserText.List(response.ChangedJobs)}"));
        }

        string command = CommandFor(name, source, variables);
        if (s.Json)
        {
            s.WriteJsonObject(json =>
            {
                json.WriteNumber("deployment", response.Number);
                json.WriteString("directory", directory);
                json.WriteString("command", command);
            });
            return;
        }
        s.Output.WriteLine(OneLine.Of($"Exported deployment {response.Number} of stack {name} to {given}. It can contain secrets."));
        s.Output.WriteLine(OneLine.Of($"To deploy it, run there: {command}"));
    }

    private static async Task<GetStackSourceResponse> GetAsync(Session s, string name, CancellationToken ct)
    {
        try
        {
            return await new Skep.V1.Stacks.StacksClient(s.Connection.Invoker)
                .GetSourceAsync(new() { Name = name, Number = s.Flags.GetValue(Deployment) }, cancellationToken: ct);
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.Unimplemented)
        {
            throw new UserException("the managers keep the files of stacks only since Skep 0.4: upgrade them, and deploy the stack again");
        }
    }

    // What would make a deployment of the export differ from the exported one.
    private static void WarnAboutDifferences(Session s, StackSource source)
    {
        if (source.HasBuilds)
        {
            s.Around.Warn("build contexts are not exported, and --no-build uses the images that were pushed last; "
                + "swarmctl stack rollback returns to the earlier ones");
        }
        if (source.FixedFiles.Count > 0)
        {
            s.Around.Warn(OneLine.Of($"the compose files name {UserText.List([.. source.FixedFiles])} outside the export; "
                + "put the exported copies there, or change those paths"));
        }
        string[] lines = source.Variables.Split('\n');
        List<string> shadowed =
        [
            .. s.Around.Variables().Where(v => Sets(v.Key) && !lines.Contains($"{v.Key}={v.Value}")).Select(static v => v.Key).Order(
                StringComparer.Ordinal),
        ];
        if (shadowed.Count > 0)
        {
            s.Around.Warn($"your environment takes precedence over the exported variables; unset {UserText.List(shadowed)} to deploy them");
        }

        bool Sets(string name) => lines.Any(line => line.StartsWith($"{name}=", StringComparison.Ordinal));
    }

    // Beside the first compose file. That has its own .env if a service names it with env_file.
    private static string VariablesPathOf(StackSource source)
    {
        string directory = Path.GetDirectoryName(source.ComposeFiles[0])!;
        IEnumerable<string> names = Enumerable.Range(1, int.MaxValue - 1).Select(static n => n == 1 ? "deployed.env" : $"deployed{n}.env");
        return names.Prepend(".env").Select(name => Path.Join(directory, name)).First(path => source.Files.All(file => file.Path != path));
    }

    private static string CommandFor(string name, StackSource source, string variables) => ShellWords.Join(
    [
        "swarmctl", "stack", "deploy",
        .. source.ComposeFiles.Select(static file => $"--compose-file={(file == "-" ? "./-" : file)}"),
        .. Path.GetFileName(variables) == ".env" ? [] : (string[])[$"--env-file={variables}"],
        .. source.Profiles.Select(static profile => $"--profile={profile}"),
        .. source.HasBuilds ? ["--no-build"] : (string[])[],
        name,
    ]);
}
