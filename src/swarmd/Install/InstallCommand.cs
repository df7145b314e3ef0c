using System.CommandLine;
using Skep.Linux;
using Skep.CommandLine;
using Skep.Node;
using Skep.Node.Preflight;

namespace Swarmd.Install;

/// <summary><c>swarmd install</c>: installs the daemon as a system service. It is idempotent.</summary>
internal static class InstallCommand
{
    private const string Group = "skep";
    private const int Attempts = 3;
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    public static Command Make(Func<Func<CancellationToken, Task>, CancellationToken, Task<int>> run)
    {
        var command = new Command(
            "install", "Install swarmd as a system service and start it. The flags are saved in /etc/skep/swarmd.toml")
        {
            SettingsFile.Unset,
        };
        command.WithNodeFlags().Examples(
            "sudo swarmd install",
            "sudo swarmd install --join-addr 192.0.2.1:4242 --join-token SWMTKN-1-...",
            "# Change the flags of the installed service",
            "sudo swarmd install --console 8080 --unset coordination");
        command.SetAction((parsed, ct) => run(stop => RunAsync(parsed, stop), ct));
        return command;
    }

    private static async Task RunAsync(ParseResult given, CancellationToken ct)
    {
        DaemonFlags.RejectUnsupported(given);
        if (SettingsFile.OfOneStart(given) is { } once)
        {
            throw new NodeStartException(
                $"{once.Name} applies to a single start: run swarmd with it manually, stop it once it is ready, and then install it "
                + "with the same --state-dir");
        }
        NeedRoot("install");
        string before = SettingsFile.Read() ?? "";
        string settings = SettingsFile.Merge(before.Length > 0 ? before : null, given);
        NodeOptions options = Check(settings);
        RefuseOtherCluster(before, given, options);
        var service = DaemonService.OfThisMachine(options.StateDirectory);
        bool runs = await service.RunsAsync(ct);
        bool createsCluster = options.JoinAddress is null && !Directory.Exists(Path.Combine(options.StateDirectory, "certificates"));
        await CheckMachineAsync(options, ct);
        (string binaries, bool changed) = InstalledBinaries.Place();
        Print("binaries", $"{binaries}: {string.Join(", ", InstalledBinaries.Names)}");
        if (before.Length == 0 && options.ControlGroup is null)
        {
            await MakeGroupAsync(ct);
            settings += $"control-api-group = \"{Group}\"\n";
            options = options with { ControlGroup = Group };
        }
        if (DockerAccess.IsToBeAdded(before, given))
        {
            settings += $"listen-engine-api = \"{NodeOptions.UsualEngineApiSocket}\"\n";
            options = options with { EngineApiSocket = NodeOptions.UsualEngineApiSocket };
        }
        if (settings != before)
        {
            SettingsFile.Write(settings);
            changed = true;
        }
        Print("settings", SettingsFile.FilePath);
        changed |= await service.DefineAsync(binaries, ct);
        if (changed || !runs)
        {
            await StartAsync(service, binaries, runs && before.Length > 0 && settings != before ? before : null, ct);
        }
        Print("service", $"{service.Name} {(runs && !changed ? "is already running; nothing changed" : "is running")}");
        OwnCluster? own = await OwnCluster.QueryAsync(options, ct);
        PrintNextSteps(options, own);
        if (createsCluster && own is { IsForThisMachineOnly: false })
        {
            await EncryptionOffer.MakeAsync(options, ct);
        }
    }

    /// <summary>Refuses a user who is not root.</summary>
    /// <exception cref="NodeStartException">The user is not root.</exception>
    public static void NeedRoot(string command)
    {
        if (!Environment.IsPrivilegedProcess)
        {
            throw new NodeStartException($"only root can {command} a system service: sudo swarmd {command} …");
        }
    }

    /// <summary>Refuses a join that would not happen, because the daemon stays in the cluster of its state directory.</summary>
    /// <param name="before">The previous settings file.</param>
    /// <param name="options">The merged options.</param>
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

    // Validate the file with the daemon's own parser.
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

    // A daemon that was running must not stay down because of an invalid flag.
    private static async Task StartAsync(DaemonService service, string binaries, string? former, CancellationToken ct)
    {
        try
        {
            await service.StartAsync(binaries, ct);
        }
        catch (NodeStartException e) when (former is not null)
        {
            SettingsFile.Write(former);
            await service.StartAsync(binaries, ct);
            throw new NodeStartException(
                $"swarmd did not start with the new settings, and is running with the previous ones: {e.Message}", e);
        }
    }

    private static async Task CheckMachineAsync(NodeOptions options, CancellationToken ct)
    {
        IReadOnlyList<CheckResult> results = await PreflightRun.RunAsync(options, options.IgnoredChecks, ct);
        // Packets can get lost, and the daemon itself would retry.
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
                $"nothing was installed, because swarmd would not work here. Fix the errors above, or skip a "
                + $"check that is wrong: --ignore-check {error.Name}");
        }
        Print("checks", $"{results.Count}, no errors");
    }

    private static async Task MakeGroupAsync(CancellationToken ct)
    {
        await SystemCommand.RunAsync("groupadd", ["--system", "--force", Group], ct);
        Print("group", $"{Group}: its members can use swarmctl here without sudo (sudo usermod -aG {Group} NAME, then log in again)");
    }

    private static void PrintNextSteps(NodeOptions options, OwnCluster? own)
    {
        Console.WriteLine();
        if (own is null)
        {
            Console.WriteLine(
                File.Exists(options.ControlSocket)
                    ? "This machine is a manager that is locked or has no leader. For details: swarmctl cluster status"
                    : "This machine is a worker. To see it, run on a manager: swarmctl node ls");
            return;
        }
        string socket = options.ControlSocket == DaemonFlags.DefaultControlSocket ? "" : $"--socket {options.ControlSocket} ";
        Console.WriteLine(
            $"""
            This machine is a manager of cluster {own.Cluster.Id}. Try it:
              swarmctl {socket}service create --name hello --runtime process --command /bin/sh --args '-c,"while date; do sleep 1; done"'
              swarmctl {socket}service logs -f hello

            {DockerAccess.Instructions(options.EngineApiSocket)}

            """);
        Console.WriteLine(
            own.IsForThisMachineOnly
                ? $"Other machines cannot reach {own.Address}. To let them join, specify a reachable address:\n"
                    + "  sudo swarmd install --listen-remote-api ADDRESS:4242"
                : $"""
                Add a machine over ssh:
                  swarmctl {socket}node add ssh://USER@HOST
                Or on the machine itself, with the same package:
                  sudo swarmd install --join-addr {own.Address} --join-token {own.Cluster.RootCa.JoinTokens.Worker}
                """);
    }

    private static void Print(string what, string text) => Console.WriteLine($"{what,-10}{text}");
}
