using System.CommandLine;
using Microsoft.Extensions.Logging.Abstractions;
using Skep.CommandLine;
using Skep.Node;
using Skep.Node.Agents;

namespace Swarmd.Install;

/// <summary><c>swarmd uninstall</c>: stops the service, stops the node's tasks, and deletes the node's data if the user confirms.</summary>
internal static class UninstallCommand
{
    private static readonly Option<bool> DeleteData = new("--delete-data")
    {
        Description = "Delete the node's data without confirmation: certificates, cluster state, images, broker records and task files",
    };

    private static readonly Option<bool> KeepData = new("--keep-data")
    {
        Description = "Keep the node's data without confirmation, so that a later install continues as the same node",
    };

    private static readonly string[] SecretPrefixes = ["SWMTKN-", "SWMKEY-"];

    // The daemon's own entries in the state directory, which may also contain the user's files.
    private static readonly string[] StateFiles =
    [
        "certificates", "cloned", "images", "incidents", "manager-addresses", "managers-given-up", "packages", "processes", "raft",
        "raft-member", "restoring", "router-certificates", "state.json", "streams", "supervisor.lock", "supervisor.log", "supervisor.sock",
        "swarmd.lock", "traffic.next.sock", "traffic.sock", "upgrade", "usage-history", "worker",
    ];

    public static Command Make(Func<Func<CancellationToken, Task>, CancellationToken, Task<int>> run)
    {
        var command = new Command("uninstall", "Stop the service and remove it from this machine") { DeleteData, KeepData };
        command.Examples("sudo swarmd uninstall --keep-data");
        command.SetAction((parsed, ct) => run(stop => RunAsync(parsed, stop), ct));
        return command;
    }

    private static async Task RunAsync(ParseResult given, CancellationToken ct)
    {
        InstallCommand.NeedRoot("uninstall");
        if (SettingsFile.Read() is not { } settings)
        {
            throw new NodeStartException($"swarmd is not installed as a service here: {SettingsFile.FilePath} does not exist");
        }
        NodeOptions options = DaemonCommand.Options(ConfigFile.Parse(DaemonCommand.Make(), ["--config", SettingsFile.FilePath]));

        // The prompt blocks, and an interrupt must end it.
        bool delete = await Task.Run(() => IsToDelete(given, options.StateDirectory), ct).WaitAsync(ct);

        await DaemonService.OfThisMachine(options.StateDirectory).RemoveAsync(ct);
        Console.WriteLine("Stopped and removed the service.");
        await NodeTasks.RemoveAllAsync(options, NullLoggerFactory.Instance, TimeProvider.System, ct);
        Console.WriteLine("Stopped the node's tasks.");
        if (delete)
        {
            Delete(options.StateDirectory);
            Console.WriteLine($"Deleted the node's data in {options.StateDirectory}.");
        }
        File.Delete(SettingsFile.FilePath);
        Console.WriteLine(
            InstalledBinaries.Remove()
                ? $"Removed the binaries in {InstalledBinaries.LocalDirectory}."
                : "The binaries belong to the Debian package: sudo apt remove skep");
        if (!delete)
        {
            Console.WriteLine(HowToResume(settings));
        }
        Console.WriteLine("The engine's volumes are kept: docker volume ls");
        Console.WriteLine(
            $"If the cluster has another manager, remove this node there: swarmctl node remove --force {options.Hostname}");
        Console.WriteLine(
            $"If it is a manager, the others need a quorum without it, and you must first run: swarmctl node demote {options.Hostname}");
    }

    /// <summary>Lists the deleted settings, except a join token or an unlock key.</summary>
    internal static string HowToResume(string settings)
    {
        IEnumerable<string> lines = settings.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
            .Where(static line => !line.StartsWith('#') && !SecretPrefixes.Any(prefix => line.Contains(prefix, StringComparison.Ordinal)));
        return $"Deleted {SettingsFile.FilePath}. To resume as the same node, give swarmd install these settings as flags again:"
            + string.Concat(lines.Select(static line => "\n  " + line));
    }

    private static bool IsToDelete(ParseResult given, string directory)
    {
        if (given.GetValue(DeleteData) != given.GetValue(KeepData))
        {
            return given.GetValue(DeleteData);
        }
        if (given.GetValue(DeleteData))
        {
            throw new NodeStartException("--delete-data and --keep-data cannot be combined; choose one");
        }
        if (Console.IsInputRedirected)
        {
            throw new NodeStartException("cannot prompt without a terminal: specify --delete-data or --keep-data");
        }
        Console.Write(
            $"Also delete the node's data in {directory}? It includes a manager's copy of the cluster state and its images, and a "
            + "broker's records. Without another replica or a backup, they are lost. [y/N] ");
        return Console.ReadLine()?.Trim().ToUpperInvariant() is "Y" or "YES";
    }

    private static void Delete(string directory)
    {
        foreach (string path in StateFiles.Select(name => Path.Combine(directory, name)))
        {
            if (Directory.Exists(path))
            {
                Directory.Delete(path, recursive: true);
            }
            else
            {
                File.Delete(path);
            }
        }
        if (Directory.Exists(directory) && !Directory.EnumerateFileSystemEntries(directory).Any())
        {
            Directory.Delete(directory);
        }
    }
}
