using System.CommandLine;
using Skep.Linux;
using Skep.Node;
using Skep.Node.Preflight;

namespace Swarmd.Install;

/// <summary>
/// <c>swarmd install</c>: makes the daemon a service of this machine. What is in place already stays, so a second run changes nothing.
/// </summary>
internal static class InstallCommand
{
    private const string Group = "skep";
    private const int Attempts = 3;
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    public static Command Make(Func<Func<CancellationToken, Task>, CancellationToken, Task<int>> run)
    {
        var command = new Command("install", "Install swarmd as a service of this machine, with the flags given, and start it");
        foreach (Option flag in DaemonFlags.All.Where(static f => !f.Recursive && f != DaemonFlags.ShowVersion))
        {
            command.Options.Add(flag);
        }
        command.Options.Add(SettingsFile.Unset);
        command.SetAction((parsed, ct) => run(stop => RunAsync(parsed, stop), ct));
        return command;
    }

    private static async Task RunAsync(ParseResult given, CancellationToken ct)
    {
        if (SettingsFile.OfOneStart(given) is { } once)
        {
            throw new NodeStartException(
                $"{once.Name} is for a single start: run swarmd with it yourself, stop it when it serves, and then install it "
                + "with the same --state-dir");
        }
        NeedRoot("install");
        string before = SettingsFile.Read() ?? "";
        string settings = SettingsFile.Merge(before.Length > 0 ? before : null, given);
        NodeOptions options = Check(settings);
        RefuseOtherCluster(before, given, options);
        var service = DaemonService.OfThisMachine(options.StateDirectory);
        bool runs = await service.RunsAsync(ct);
        await CheckMachineAsync(options, ct);
        (string programs, bool changed) = InstalledBinaries.Place();
        Say("programs", $"{programs}: {string.Join(", ", InstalledBinaries.Names)}");
        if (before.Length == 0 && options.ControlGroup is null)
        {
            await MakeGroupAsync(ct);
            settings += $"control-api-group = \"{Group}\"\n";
            options = options with { ControlGroup = Group };
        }
        if (settings != before)
        {
            SettingsFile.Write(settings);
            changed = true;
        }
        Say("settings", SettingsFile.FilePath);
        changed |= await service.DefineAsync(programs, ct);
        if (changed || !runs)
        {
            await StartAsync(service, programs, runs && before.Length > 0 && settings != before ? before : null, ct);
        }
        Say("service", $"{service.Name} {(runs && !changed ? "runs already; nothing has changed" : "serves")}");
        await TellNextStepsAsync(options, ct);
    }

    /// <summary>Refuses a user who is not root.</summary>
    /// <exception cref="NodeStartException">The user is another one.</exception>
    public static void NeedRoot(string command)
    {
        if (!Environment.IsPrivilegedProcess)
        {
            throw new NodeStartException($"only root can {command} a service of the machine: sudo swarmd {command} …");
        }
    }

    /// <summary>Refuses a join that would not happen, because the daemon stays in the cluster of its state directory.</summary>
    /// <param name="before">The settings file as it was.</param>
    /// <param name="given">The command line.</param>
    /// <param name="options">What both add up to.</param>
    /// <exception cref="NodeStartException">The command line has a new join token, which belongs to another cluster.</exception>
    internal static void RefuseOtherCluster(string before, ParseResult given, NodeOptions options)
    {
        // The token with which the node once joined looks foreign, too, after the cluster's root CA was rotated.
        if (given.GetValue(DaemonFlags.JoinToken) is { Length: > 0 } token && !before.Contains(token, StringComparison.Ordinal)
            && !options.IgnoredChecks.Contains("cluster") && PreflightRun.ClusterInTheWay(options) is { } cluster)
        {
            throw new NodeStartException(
                $"nothing was changed: this machine is in cluster {cluster}, and --join-token belongs to another cluster. To stay, omit "
                + "--join-addr and --join-token. To join the other cluster, first delete this node with its data: "
                + "sudo swarmd uninstall --delete-data");
        }
    }

    // The daemon's own way of reading the file says whether it will take it.
    private static NodeOptions Check(string settings)
    {
        string directory = Directory.CreateTempSubdirectory("swarmd-install-").FullName;
        try
        {
            string file = Path.Combine(directory, Path.GetFileName(SettingsFile.FilePath));
            WholeFile.Write(file, System.Text.Encoding.UTF8.GetBytes(settings));
            ParseResult parsed = ConfigFile.Parse(DaemonCommand.Make(), ["--config", file]);
            NodeOptions options = DaemonCommand.Options(parsed);
            NodeHost.Check(options);
            return options;
        }
        finally
        {
            Directory.Delete(directory, recursive: true);
        }
    }

    // A daemon that ran must not stay down for a flag that turns out to be wrong.
    private static async Task StartAsync(DaemonService service, string programs, string? former, CancellationToken ct)
    {
        try
        {
            await service.StartAsync(programs, ct);
        }
        catch (NodeStartException e) when (former is not null)
        {
            SettingsFile.Write(former);
            await service.StartAsync(programs, ct);
            throw new NodeStartException(
                $"swarmd did not start with the new settings, and runs with the former ones again: {e.Message}", e);
        }
    }

    private static async Task CheckMachineAsync(NodeOptions options, CancellationToken ct)
    {
        IReadOnlyList<CheckResult> results = await PreflightRun.RunAsync(options, options.IgnoredChecks, ct);
        // A network may lose a packet, and the daemon itself would have tried again.
        for (int i = 1; i < Attempts && results.Any(static r => r.Level == CheckLevel.Error); i++)
        {
            await Task.Delay(Pause, ct);
            results = await PreflightRun.RunAsync(options, options.IgnoredChecks, ct);
        }
        foreach (CheckResult result in results.Where(static r => r.Level != CheckLevel.Ok))
        {
            Console.WriteLine(result.ToLine());
        }
        if (results.FirstOrDefault(static r => r.Level == CheckLevel.Error) is { } error)
        {
            throw new NodeStartException(
                $"nothing was installed, since swarmd would not work here. Mend what the lines above say, or overrule a "
                + $"check that is wrong: --ignore-check {error.Name}");
        }
        Say("checks", $"{results.Count}, no errors");
    }

    private static async Task MakeGroupAsync(CancellationToken ct)
    {
        await SystemCommand.RunAsync("groupadd", ["--system", "--force", Group], ct);
        Say("group", $"{Group}: its members may use swarmctl here without sudo (sudo usermod -aG {Group} NAME, then log in again)");
    }

    private static async Task TellNextStepsAsync(NodeOptions options, CancellationToken ct)
    {
        Console.WriteLine();
        if (await OwnCluster.AskAsync(options, ct) is not { } own)
        {
            Console.WriteLine(
                File.Exists(options.ControlSocket)
                    ? "This machine is a manager that is locked, or knows of no leader: swarmctl cluster status says more"
                    : "This machine is a worker of its cluster. A manager shows it: swarmctl node ls");
            return;
        }
        string socket = options.ControlSocket == DaemonFlags.UsualControlSocket ? "" : $"--socket {options.ControlSocket} ";
        Console.WriteLine(
            $"""
            This machine manages cluster {own.Cluster.Id}. Try it:
              swarmctl {socket}service create --name hello --runtime process --command /bin/sh --args '-c,"while date; do sleep 1; done"'
              swarmctl {socket}service logs -f hello

            """);
        Console.WriteLine(
            own.IsForThisMachineOnly
                ? $"Other machines cannot reach {own.Address}. To have some join, name an address that they reach:\n"
                    + "  sudo swarmd install --listen-remote-api ADDRESS:4242"
                : $"""
                Add a machine that you reach by ssh:
                  swarmctl {socket}node add ssh://USER@HOST
                Or on the machine itself, with the same package:
                  sudo swarmd install --join-addr {own.Address} --join-token {own.Cluster.RootCa.JoinTokens.Worker}
                """);
    }

    private static void Say(string what, string text) => Console.WriteLine($"{what,-10}{text}");
}
