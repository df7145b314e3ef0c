using System.CommandLine;
using Microsoft.Extensions.Logging.Abstractions;
using Skep.Node;
using Skep.Node.Agents;

namespace Swarmd.Install;

/// <summary><c>swarmd uninstall</c>: stops the service, ends the node's tasks, and deletes the node's data if its user agrees.</summary>
internal static class UninstallCommand
{
    private static readonly Option<bool> DeleteData = new("--delete-data")
    {
        Description = "Delete the node's data without asking: certificates, this manager's copy of the cluster's state, and files of tasks",
    };

    private static readonly Option<bool> KeepData = new("--keep-data")
    {
        Description = "Keep the node's data without asking: a later install goes on as the same node",
    };

    // What the daemon makes in its state directory, which may have other files of its user.
    private static readonly string[] StateFiles =
    [
        "certificates", "manager-addresses", "managers-given-up", "packages", "processes", "raft", "raft-member", "restoring", "state.json",
        "streams", "supervisor.lock", "supervisor.log", "supervisor.sock", "swarmd.lock", "upgrade", "worker",
    ];

    public static Command Make(Func<Func<CancellationToken, Task>, CancellationToken, Task<int>> run)
    {
        var command = new Command("uninstall", "Stop the service and remove it from this machine") { DeleteData, KeepData };
        command.SetAction((parsed, ct) => run(stop => RunAsync(parsed, stop), ct));
        return command;
    }

    private static async Task RunAsync(ParseResult given, CancellationToken ct)
    {
        InstallCommand.NeedRoot("uninstall");
        if (SettingsFile.Read() is null)
        {
            throw new NodeStartException($"swarmd is not installed as a service here: there is no {SettingsFile.FilePath}");
        }
        NodeOptions options = DaemonCommand.Options(ConfigFile.Parse(DaemonCommand.Make(), ["--config", SettingsFile.FilePath]));
        bool delete = IsToDelete(given, options.StateDirectory);

        await DaemonService.OfThisMachine(options.StateDirectory).RemoveAsync(ct);
        Console.WriteLine("The service is stopped and removed.");
        await NodeTasks.RemoveAllAsync(options, NullLoggerFactory.Instance, TimeProvider.System, ct);
        Console.WriteLine("The node's tasks have ended.");
        if (delete)
        {
            Delete(options.StateDirectory);
            Console.WriteLine($"The node's data in {options.StateDirectory} is deleted.");
        }
        File.Delete(SettingsFile.FilePath);
        Console.WriteLine(
            InstalledBinaries.Remove()
                ? $"The programs in {InstalledBinaries.LocalDirectory} are removed."
                : "The programs belong to the Debian package: sudo apt remove skep");
        Console.WriteLine($"The cluster still lists this node. Remove it on a manager: swarmctl node remove --force {options.Hostname}");
    }

    private static bool IsToDelete(ParseResult given, string directory)
    {
        if (given.GetValue(DeleteData) != given.GetValue(KeepData))
        {
            return given.GetValue(DeleteData);
        }
        if (given.GetValue(DeleteData))
        {
            throw new NodeStartException("--delete-data and --keep-data exclude each other; choose one");
        }
        if (Console.IsInputRedirected)
        {
            throw new NodeStartException("there is no terminal to ask on: say --delete-data or --keep-data");
        }
        Console.Write(
            $"Delete the node's data in {directory}, too? A manager's copy of the cluster's state is part of it; "
            + "without another manager or a "
            + "backup the cluster is lost. [y/N] ");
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
