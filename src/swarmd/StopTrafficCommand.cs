using System.CommandLine;
using Skep.CommandLine;
using Skep.Node.Traffic.Serving;
using Swarmd.Install;

namespace Swarmd;

/// <summary><c>swarmd stop-traffic</c>: stops the process that keeps serving after the daemon has stopped.</summary>
internal static class StopTrafficCommand
{
    private static readonly Option<string> StateDir = new("--state-dir", "-d")
    {
        Description = "State directory of the node (default: that of the installed service)",
        HelpName = "string",
    };

    public static Command Make(Func<Func<CancellationToken, Task>, CancellationToken, Task<int>> run)
    {
        var command =
            new Command("stop-traffic", "Stop the router, the DNS server and the relay of a node whose daemon is stopped") { StateDir };
        command.Examples("sudo systemctl stop swarmd && sudo swarmd stop-traffic");
        command.SetAction((parsed, ct) => run(stop => RunAsync(parsed.GetValue(StateDir), stop), ct));
        return command;
    }

    private static async Task RunAsync(string? given, CancellationToken ct)
    {
        string directory = given ?? InstalledStateDirectory();
        Console.WriteLine(
            await TrafficProgram.StopAsync(directory, ct) ? "Stopped the traffic process." : "No traffic process is running.");
    }

    private static string InstalledStateDirectory()
    {
        string[] flags = SettingsFile.Read() is null ? [] : ["--config", SettingsFile.FilePath];
        return DaemonCommand.Options(ConfigFile.Parse(DaemonCommand.Make(), flags)).StateDirectory;
    }
}
