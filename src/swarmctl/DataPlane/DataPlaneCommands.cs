using System.CommandLine;
using System.Text;
using Skep.DataPlane.Balancing.Configuration;
using Skep.DataPlane.Control;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Output;

namespace Swarmctl.DataPlane;

/// <summary><c>swarmctl dataplane …</c>: commands for the load balancer that <c>swarmd dataplane</c> runs.</summary>
internal static class DataPlaneCommands
{
    private static readonly Argument<string[]> File = CommandFactory.Words("FILE");

    public static Command All() => CommandFactory.Group(
        "dataplane", "Manage the data plane: service table, statistics and network devices",
        DataPlaneRun.Command(
            "apply", "Replace the service table with the one in a JSON file, or - for standard input", ApplyAsync, File),
        CaptureCommand.Make(),
        Demo.DemoCommand.Make(),
        DevicesCommand.All(),
        DataPlaneRun.Command("services", "Show services and backends, with the health and the traffic of each backend", ServicesAsync),
        DataPlaneRun.Command("stats", "Show counters of ports and workers, and why packets were dropped", StatsAsync),
        DataPlaneRun.Command("table", "Print the current service table as JSON, in the format that apply reads", TableAsync),
        TopCommand.Make());

    private static async Task ApplyAsync(DataPlaneRun run, CancellationToken ct)
    {
        string file = run.One(File, "FILE");
        DataPlaneTable table;
        try
        {
            using var reader = new StreamReader(
                file == "-" ? run.Around.Input ?? Console.OpenStandardInput() : System.IO.File.OpenRead(file));
            table = TableText.Parse(await ReadAsync(reader, ct));
        }
        catch (FormatException e)
        {
            throw new UserException($"{file} is not a valid table: {e.Message}");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new UserException(e.Message);
        }
        ApplyResponse response = await FollowingAsync(run, table, ct)
            ?? await run.Client.ApplyAsync(new ApplyRequest { Table = table }, cancellationToken: ct);
        run.Output.WriteLine(run.Json ? JsonText.Of(response) : $"table {response.Version} is active");
    }

    // A table that has the current version was made from the output of `table`, so it becomes the next version. If another user has applied
    // one in between, this one is rejected. If its content equals the current table, nothing needs to be done.
    private static async Task<ApplyResponse?> FollowingAsync(DataPlaneRun run, DataPlaneTable table, CancellationToken ct)
    {
        if (table.Version == 0 || await run.Client.TableAsync(new TableRequest(), cancellationToken: ct) is not { } inForce
            || inForce.Version != table.Version)
        {
            return null;
        }
        try
        {
            if (TableText.AreSame(table, inForce))
            {
                return new ApplyResponse { Version = inForce.Version };
            }
        }
        catch (BalancerConfigException e)
        {
            throw new UserException(e.Message);
        }
        table.Version++;
        return null;
    }

    private static async Task<string> ReadAsync(StreamReader from, CancellationToken ct)
    {
        var text = new StringBuilder();
        char[] buffer = new char[64 * 1024];
        for (int n; text.Length <= TableText.MaxLength && (n = await from.ReadAsync(buffer, ct)) > 0;)
        {
            text.Append(buffer, 0, n);
        }
        return text.ToString();
    }

    private static async Task TableAsync(DataPlaneRun run, CancellationToken ct) =>
        run.Output.WriteLine(JsonText.Of(await run.Client.TableAsync(new TableRequest(), cancellationToken: ct)));

    private static async Task ServicesAsync(DataPlaneRun run, CancellationToken ct)
    {
        DataPlaneStats stats = await run.Client.StatsAsync(new DataPlaneStatsRequest(), cancellationToken: ct);
        if (run.Json)
        {
            run.Output.WriteLine(JsonText.Of(stats.Services));
            return;
        }
        run.Output.Write(StatsText.Services(stats));
    }

    private static async Task StatsAsync(DataPlaneRun run, CancellationToken ct)
    {
        DataPlaneStats stats = await run.Client.StatsAsync(new DataPlaneStatsRequest(), cancellationToken: ct);
        if (run.Json)
        {
            run.Output.WriteLine(JsonText.Of(stats));
            return;
        }
        StatsText.Write(run.Output, stats, run.Around.Time.GetUtcNow());
    }
}
