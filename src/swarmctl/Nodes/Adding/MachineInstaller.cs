using System.Text;
using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Api;
using Swarmctl.Connection;

namespace Swarmctl.Nodes.Adding;

/// <summary>
/// Installs Skep on machines and joins them, over <c>ssh</c> alone: a machine needs no internet access, and no route to the user's machine.
/// </summary>
/// <param name="offer">What the machines need to join.</param>
/// <param name="packages">A machine gets the last one for its architecture.</param>
/// <param name="hostname">The name for the machine; null for its own.</param>
/// <param name="asManager">Whether the machines join as managers.</param>
/// <param name="flags">More flags of <c>swarmd</c>.</param>
internal sealed class MachineInstaller(
    Session s, JoinOffer offer, List<PackageCopy> packages, string? hostname, bool asManager, IReadOnlyList<string> flags)
{
    private const int PieceBytes = 128 * 1024;
    private const string Error = "Error: ";

    // A node registers shortly after swarmd serves; a manager first catches up with the log.
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan LookAgain = TimeSpan.FromMilliseconds(500);

    private readonly string _stateDirectory = StateDirectory(flags);

    /// <summary>Adds one machine, and records its outcome.</summary>
    /// <exception cref="OperationCanceledException">The user canceled.</exception>
    public async Task AddAsync(AddedMachine machine, SshMachine where, CancellationToken ct)
    {
        try
        {
            machine.Report("checking the machine");
            MachineReport report = await LookAsync(where, ct);
            if (!await IsPresentAsync(machine, report, ct))
            {
                PackageCopy package = packages.FindLast(p => p.Description.Architecture == report.Architecture) ?? packages[0];
                if (report.WhyNot(package.Description) is { } why)
                {
                    throw new UserException(why);
                }
                machine.NodeId = await InstallAsync(machine, where, report, package, ct);
                machine.Report("waiting until the node is ready");
                Node node = await ReadyAsync(machine.NodeId, ct);
                machine.End(MachineOutcome.Added, $"is ready as node {node.Description?.Hostname} ({node.Id})");
            }
        }
        catch (Exception e) when (e is UserException or UnreachableException or RpcException)
        {
            machine.End(MachineOutcome.Failed, e is RpcException rpc ? $"the manager does not respond: {rpc.Status.Detail}" : e.Message);
        }
    }

    /// <summary>Where the node will have its certificate, if its flags say so.</summary>
    internal static string StateDirectory(IReadOnlyList<string> flags)
    {
        string directory = "/var/lib/swarmd";
        for (int i = 0; i < flags.Count; i++)
        {
            directory = flags[i] is "-d" or "--state-dir" && i + 1 < flags.Count ? flags[i + 1]
                : flags[i].StartsWith("--state-dir=", StringComparison.Ordinal) ? flags[i]["--state-dir=".Length..]
                : directory;
        }
        return directory;
    }

    private async Task<MachineReport> LookAsync(SshMachine where, CancellationToken ct)
    {
        var said = new StringBuilder();
        SshResult result = await SshCommand.RunAsync(
            where, MachineScripts.Look(_stateDirectory), static _ => Task.CompletedTask, line => said.Append(line).Append('\n'), ct);
        return result.ExitCode switch
        {
            SshResult.Broken => throw new UserException(SshFailure.Explain(where, result.Errors)),
            0 => new MachineReport(said.ToString()),
            _ => throw new UserException($"no commands can be run there: {SshFailure.Last(result.Errors)}. Try ssh {where} true"),
        };
    }

    private async Task<bool> IsPresentAsync(AddedMachine machine, MachineReport report, CancellationToken ct)
    {
        if (report.Node is not { } node)
        {
            return false;
        }
        if (node.ClusterId != offer.ClusterId)
        {
            throw new UserException(
                $"it is in another cluster ({node.ClusterId}) as node {node.NodeId}. Remove it from that one (swarmctl node remove), stop "
                + $"swarmd on it, delete {_stateDirectory} there, and run this again");
        }
        Node known = await GetAsync(node.NodeId, ct) ?? throw new UserException(
            $"it was node {node.NodeId} of this cluster and has been removed from it. To add it again, run on it: sudo swarmd uninstall "
            + "--delete-data; then run this again");
        if (known.Status?.State != NodeStatus.Types.State.Ready)
        {
            // An interrupted installation is resumed.
            return false;
        }
        machine.NodeId = known.Id;
        string name = known.Description?.Hostname ?? known.Id;
        string role = asManager == (known.Spec?.DesiredRole == NodeRole.Manager) ? ""
            : asManager ? $", a worker; to change that: swarmctl node promote {name}"
            : $", a manager; to change that: swarmctl node demote {name}";
        machine.End(MachineOutcome.Present, $"is already in this cluster, as node {name} ({known.Id}){role}");
        return true;
    }

    /// <returns>The id of the new node.</returns>
    private async Task<string> InstallAsync(
        AddedMachine machine, SshMachine where, MachineReport report, PackageCopy package, CancellationToken ct)
    {
        machine.Report("fetching the package from the manager");
        await using Stream archive = await package.OpenAsync();
        machine.Report($"uploading the package ({ByteSizes.Format(package.Description.SizeBytes)})");
        byte[] settings = MachineScripts.Settings(
            ("join-addr", offer.Addresses[0]), ("join-token", offer.Token), ("hostname", hostname));
        var output = new InstallOutput(machine);
        SshResult result = await SshCommand.RunAsync(
            where,
            MachineScripts.Install(settings.Length, _stateDirectory, report.NeedsSudo, flags),
            async input =>
            {
                await input.WriteAsync(settings, ct);
                await SendAsync(archive, input, machine, ct);
            },
            output.Read,
            ct);
        if (result.ExitCode != 0)
        {
            throw new UserException(WhyNotInstalled(result, output.Problems, output.HasPackage));
        }
        return NodeOnMachine.In(output.Certificate)?.NodeId ?? throw new UserException(
            $"it is installed, but has no certificate in {_stateDirectory}; check its log: ssh {where} journalctl -u swarmd");
    }

    private static async Task SendAsync(Stream archive, Stream input, AddedMachine machine, CancellationToken ct)
    {
        byte[] buffer = new byte[PieceBytes];
        while (await archive.ReadAsync(buffer, ct) is var read and > 0)
        {
            await input.WriteAsync(buffer.AsMemory(0, read), ct);
            machine.PercentSent = (int)(archive.Position * 100 / archive.Length);
        }
    }

    private static string WhyNotInstalled(SshResult result, IReadOnlyList<string> problems, bool hasPackage)
    {
        switch (result.ExitCode)
        {
            case SshResult.Broken:
                return hasPackage
                    ? "the connection broke during the installation, which may still be running there; run this "
                        + "again to resume it"
                    : "the connection broke before the package had arrived, and nothing was installed; run this again";
            case MachineScripts.NoDirectory:
                return $"the package cannot be stored: {SshFailure.Last(result.Errors)}. Free up space there, or set TMPDIR";
            case MachineScripts.NotExtracted:
                // The first line is the reason; tar adds a generic exit message.
                return "the package could not be extracted, and nothing was installed: "
                    + $"{SshFailure.Last([.. result.Errors.Take(1)])}. If the disk is full, free up space there; then run this again";
            case MachineScripts.NotStarted:
                return $"the binaries do not start there, and nothing was installed: {SshFailure.Last(result.Errors)}. If "
                    + "/var/tmp is mounted with noexec, set TMPDIR there to another directory";
            case MachineScripts.NotInstalled when problems.Count > 0:
                return $"swarmd would not work there: {string.Join("; ", problems)}";
            default:
                // Its error may have several lines, such as the daemon's last log lines.
                string said = string.Join(
                    '\n', result.Errors.SkipWhile(static line => !line.StartsWith(Error, StringComparison.Ordinal)));
                return said.Length > 0 ? said[Error.Length..] : SshFailure.Last(result.Errors);
        }
    }

    private async Task<Node> ReadyAsync(string id, CancellationToken ct)
    {
        using var timer = new PeriodicTimer(LookAgain, s.Time);
        DateTimeOffset end = s.Now + Timeout;
        while (true)
        {
            Node? node = await FindAsync(id, ct);
            if (node?.Status?.State == NodeStatus.Types.State.Ready)
            {
                return node;
            }
            if (s.Now > end)
            {
                throw new UserException(
                    $"it is installed, but its node {id} is not ready after {Timeout.TotalSeconds:0} s: can it reach "
                    + $"{offer.Addresses[0]}? swarmctl node inspect {id} shows what the managers know");
            }
            await timer.WaitForNextTickAsync(ct);
        }
    }

    private async Task<Node?> FindAsync(string id, CancellationToken ct)
    {
        try
        {
            return await GetAsync(id, ct);
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.Unavailable)
        {
            // The managers are electing a leader; the caller retries.
            return null;
        }
    }

    private async Task<Node?> GetAsync(string id, CancellationToken ct)
    {
        try
        {
            return (await s.Control.GetNodeAsync(new() { NodeId = id }, cancellationToken: ct)).Node;
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.NotFound)
        {
            return null;
        }
    }
}
