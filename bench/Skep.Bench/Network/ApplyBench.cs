using System.Diagnostics;
using System.Net;
using Docker.Swarmkit.V1;
using Microsoft.Extensions.Logging.Abstractions;
using Skep.Bench.Shared;
using Skep.Networking;
using Skep.Networking.Model;
using Skep.Specs;
using Skep.V1;

namespace Skep.Bench.Network;

/// <summary>
/// The time that a node takes to apply one changed task of the endpoint table to the kernel. All services are on one network, each with a
/// virtual IP and two tasks on other nodes. It runs in a child process with its own network namespace.
/// </summary>
internal static class ApplyBench
{
    private const string NetworkId = "net";
    private const int Nodes = 50;
    private const int ChangesPerRound = 10;

    public static async Task RunInNamespaceAsync(Options options)
    {
        // The bridge is the one that an engine would create.
        SwarmTask local = LocalTask();
        string bridge = Attachment.Of(local)[0].Network.Bridge;
        await Machine.RunAsync("sh", ["-ec", $"""
            ip link set lo up
            ip link add eth0 type veth peer name switch
            ip address add 192.0.2.1/24 dev eth0
            ip link set switch up
            ip link set eth0 up
            ip link add {bridge} type bridge
            ip address add 10.1.0.1/16 dev {bridge}
            ip link set {bridge} up
            """]);

        Console.WriteLine();
        Console.WriteLine($"Applying the endpoint table to the kernel, ms; {options.Rounds * ChangesPerRound} changes of each kind");
        string[] columns = ["whole table", "task added", "serving", "withdrawn", "removed", "slowest"];
        Console.WriteLine($"{"services",8}{string.Concat(columns.Select(static c => $"{c,14}"))}{"load",8}");
        foreach (int services in (int[])[100, 1_000, 5_000])
        {
            DirectoryInfo directory = Directory.CreateTempSubdirectory("skep-bench-");
            try
            {
                await MeasureAsync(local, services, options.Rounds * ChangesPerRound, directory.FullName);
                await NodeNetwork.RemoveAllAsync(CancellationToken.None);
            }
            finally
            {
                directory.Delete(recursive: true);
            }
        }
    }

    private static async Task MeasureAsync(SwarmTask local, int services, int changes, string directory)
    {
        await using var network = new NodeNetwork(new() { Directory = directory, NodeId = static () => "node1" }, NullLogger.Instance);
        network.DataPath = new DataPath(IPAddress.Parse("192.0.2.1"), DataPath.DefaultPort, "eth0", 1500);
        network.Put(local);
        network.Start();
        ulong sequence = 0;
        async Task<double> ApplyAsync(EndpointUpdate update)
        {
            (update.Sequence, update.Version) = (++sequence, new() { Index = sequence });
            long began = Stopwatch.GetTimestamp();
            await network.ApplyAsync(update, CancellationToken.None);
            double ms = Stopwatch.GetElapsedTime(began).TotalMilliseconds;
            return network.Statistics.Problems is [var problem, ..] ? throw new InvalidOperationException(problem.Text) : ms;
        }

        double whole = await ApplyAsync(new() { Complete = true, Put = { Table(services) } });
        List<double>[] times = [[], [], [], []];

        // The first task warms up the code, and shows that the changes reach the kernel.
        for (int change = 0; change <= changes; change++)
        {
            EndpointEntry Entry(bool serving) => TaskOf(change * 37 % services, (2 * services) + change, serving);
            EndpointUpdate[] life =
            [
                new() { Put = { Entry(false) } }, new() { Put = { Entry(true) } },
                new() { Put = { Entry(false) } }, new() { Removed = { Entry(false).Key } },
            ];
            for (int step = 0; step < life.Length; step++)
            {
                double ms = await ApplyAsync(life[step]);
                if (change > 0)
                {
                    times[step].Add(ms);
                }
                else if (step == 1 && !(await Machine.RunAsync("nft", ["list", "ruleset"]))
                    .Contains(Entry(true).Task.Addresses[0], StringComparison.Ordinal))
                {
                    throw new InvalidOperationException("the serving task is not in the kernel's rules");
                }
            }
        }
        Console.WriteLine(
            $"{services,8}{whole,14:0.0}{string.Concat(times.Select(static t => $"{Machine.Median(t),14:0.0}"))}"
            + $"{times.Max(static t => t.Max()),14:0.0}{Machine.Load,8}");
    }

    private static IEnumerable<EndpointEntry> Table(int services) =>
    [
        new() { Key = NetworkId, Network = new() { NetworkId = NetworkId, Name = NetworkId } },
        new()
        {
            Key = "local",
            Task = new() { NetworkId = NetworkId, TaskId = "local", ServiceId = "local", NodeId = "node1", Addresses = { "10.1.0.2" } },
        },
        .. Enumerable.Range(1, Nodes).Select(static n => new EndpointEntry
        {
            Key = $"node{n}",
            Node = new() { NodeId = $"node{n}", Hostname = $"node{n}", TunnelAddress = $"192.0.2.{n}", TunnelPort = DataPath.DefaultPort },
        }),
        .. Enumerable.Range(0, services).Select(static n => new EndpointEntry
        {
            Key = $"service{n}",
            Service = new() { NetworkId = NetworkId, ServiceId = $"service{n}", Name = $"service{n}", VirtualIps = { AddressOf(1, n) } },
        }),
        .. Enumerable.Range(0, 2 * services).Select(static n => TaskOf(n / 2, n, serving: true)),
    ];

    private static EndpointEntry TaskOf(int service, int number, bool serving) => new()
    {
        Key = $"task{number}",
        Task = new()
        {
            NetworkId = NetworkId,
            TaskId = $"task{number}",
            ServiceId = $"service{service}",
            NodeId = $"node{2 + (number % (Nodes - 1))}",
            Name = $"service{service}.1.task{number}",
            Addresses = { AddressOf(64, number) },
            Serving = serving,
        },
    };

    // No address is a prefix of another.
    private static string AddressOf(int first, int number) => $"10.1.{first + (number / 150)}.{100 + (number % 150)}";

    private static SwarmTask LocalTask() => new()
    {
        Id = "local",
        ServiceId = "local",
        NodeId = "node1",
        Spec = new() { Container = new() },
        Networks =
        {
            new NetworkAttachment
            {
                Addresses = { "10.1.0.2/16" },
                Network = new()
                {
                    Id = NetworkId,
                    Spec = new() { Annotations = new() { Name = NetworkId } },
                    DriverState = new() { Name = OverlayNetworks.Driver, Options = { [OverlayNetworks.VxlanOption] = "4097" } },
                    Ipam = new() { Configs = { new IPAMConfig { Subnet = "10.1.0.0/16", Gateway = "10.1.0.1" } } },
                },
            },
        },
    };
}
