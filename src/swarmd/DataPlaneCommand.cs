using System.CommandLine;
using System.Globalization;
using Microsoft.Extensions.Logging;
using Skep.CommandLine;
using Skep.DataPlane.Balancing.Flows;
using Skep.DataPlane.Engine;
using Skep.Node;
using Skep.Node.DataPlane;

namespace Swarmd;

/// <summary><c>swarmd dataplane</c>: runs a data plane until it is stopped.</summary>
internal static class DataPlaneCommand
{
    public const string DefaultSocket = "/var/run/swarmd-dataplane.sock";
    private const string DefaultStateDirectory = "/var/lib/swarmd-dataplane";

    private static readonly Option<string> Socket = Flag.Text("--socket", "Listen socket of the data plane", DefaultSocket);
    private static readonly Option<string> StateDir = Flag.Text(
        "--state-dir",
        $"Directory in which the applied table is saved (default {DefaultStateDirectory}, or SOCKET.state with another --socket)");
    private static readonly Option<string[]> Port = new("--port")
    {
        Description =
            "Network port as driver:device with options, such as afpacket:eth1,address=192.0.2.1/24,gateway=192.0.2.254,tap=skep0 "
            + "(repeatable)",
        HelpName = "string",
    };
    private static readonly Option<string> Table = Flag.Text(
        "--table",
        "JSON file with the initial table, in the format of swarmctl dataplane apply. A table applied later takes "
        + "precedence until the file changes");
    private static readonly Option<string> Wait = Flag.Text(
        "--wait", "How an idle worker waits for packets: sleep, yield or busy", "sleep", "--idle-strategy");
    private static readonly Option<int?> Workers = Flag.Count(
        "--workers", "Number of worker threads, each with one queue per port (default 1)");
    private static readonly Option<string> Cores = Flag.Text(
        "--cores", "CPU cores to pin the workers to, one per worker, such as 0,1");
    private static readonly Option<int?> Flows = Flag.Count(
        "--flows", "Maximum number of tracked flows per worker, 64 bytes each; use twice the expected number (default 262144)");
    private static readonly Option<int?> Buffers = Flag.Count(
        "--buffers",
        "Number of packet buffers per worker, shared by its ports, 2 KiB each; the ports' rings always hold some of them (default 8192)");
    private static readonly Option<string> User = Flag.Text(
        "--user", "User to switch to once the ports are open, by name or as uid:gid; root to stay root", "nobody");
    private static readonly Option<string> ListenMetrics = Flag.Text(
        "--listen-metrics", "Loopback address on which to serve Prometheus metrics");

    private const int DefaultBuffers = 8_192;

    public static Command Make(Func<ParseResult, Func<ILoggerFactory, CancellationToken, Task>, CancellationToken, Task<int>> run)
    {
        var command = new Command("dataplane", "Run the data plane, an L4 load balancer on dedicated network ports")
        {
            Socket, StateDir, Port, Table, Workers, Cores, Wait, Flows, Buffers, User, ListenMetrics,
        };
        command.Examples("sudo swarmd dataplane --port afpacket:eth1,address=192.0.2.1/24,tap=skep0 --table table.json");
        command.SetAction(
            (parsed, ct) => run(parsed, (logs, stop) => new DataPlaneHost(Options(parsed), logs, TimeProvider.System).RunAsync(stop), ct));
        return command;
    }

    private static DataPlaneHostOptions Options(ParseResult parsed)
    {
        string[] ports = parsed.GetValue(Port) ?? [];
        if (ports.Length == 0)
        {
            throw new NodeStartException(
                "a data plane needs a port: specify one with --port, for example --port afpacket:eth1,address=192.0.2.1/24,tap=skep0");
        }
        string socket = Path.GetFullPath(parsed.GetValue(Socket)!);
        try
        {
            return new DataPlaneHostOptions
            {
                Socket = socket,
                StateDirectory = Path.GetFullPath(
                    parsed.GetValue(StateDir) ?? (socket == DefaultSocket ? DefaultStateDirectory : socket + ".state")),
                Engine = new DataPlaneOptions
                {
                    Ports = [.. ports.Select(PortSpec.Parse)],
                    Wait = parsed.GetValue(Wait) switch
                    {
                        "sleep" => WorkerWait.Sleep,
                        "yield" => WorkerWait.Yield,
                        "busy" => WorkerWait.Busy,
                        string other =>
                            throw new NodeStartException($"invalid argument \"{other}\" for --wait: expected sleep, yield or busy"),
                        null => WorkerWait.Sleep,
                    },
                    Workers = parsed.GetValue(Workers) ?? 1,
                    Cores = parsed.GetValue(Cores) is { } cores ? [.. cores.Split(',').Select(c => Core(c, cores))] : [],
                    Buffers = parsed.GetValue(Buffers) is { } buffers ? CheckedBuffers(buffers) : DefaultBuffers,
                    Flows = parsed.GetValue(Flows) is { } flows ? new FlowLimits { Capacity = CheckedFlows(flows) } : new FlowLimits(),
                },
                TableFile = parsed.GetValue(Table),
                User = parsed.GetValue(User) is { } user && user != "root" ? user : null,
                MetricsAddress = parsed.GetValue(ListenMetrics),
            };
        }
        catch (FormatException e)
        {
            throw new NodeStartException($"--port: {e.Message}");
        }
    }

    private static int Core(string text, string all) => int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int core)
        ? core
        : throw new NodeStartException($"invalid argument \"{all}\" for --cores: expected core numbers, for example 0,1");

    private static int CheckedBuffers(int buffers) => buffers is >= 1_024 and <= 1 << 22
        ? buffers
        : throw new NodeStartException($"invalid argument \"{buffers}\" for --buffers: expected 1024 to {1 << 22}");

    private static int CheckedFlows(int flows) => flows is >= 1_024 and <= 1 << 26
        ? flows
        : throw new NodeStartException($"invalid argument \"{flows}\" for --flows: expected 1024 to {1 << 26}");
}
