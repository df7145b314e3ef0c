using System.Net;
using System.Net.Sockets;
using Skep.TestEngine;

namespace Skep.Acceptance.Networks;

/// <summary>Assertions about which echo tasks a client reaches.</summary>
internal static class Reachability
{
    public static readonly SocketType[] Protocols = [SocketType.Stream, SocketType.Dgram];

    // With three tasks, the chance that random balancing omits one is below 1e-17.
    private const int MaxRequests = 100;

    private static readonly TimeSpan Probe = TimeSpan.FromSeconds(1);

    /// <summary>The flags that publish <see cref="EchoServer.Port"/> over TCP and UDP.</summary>
    public static string[] Publish(int port, int target = EchoServer.Port) => ["-p", $"{port}:{target}", "-p", $"{port}:{target}/udp"];

    /// <summary>
    /// Waits until requests to an address reach these tasks and no others, without a failure, and returns the responses. The client's
    /// node learns of a change later than the test.
    /// </summary>
    public static async Task<IReadOnlyList<Echo>> ReachesAsync(
        this NetworkStack from, IPAddress address, int port, IEnumerable<string> tasks, SocketType type = SocketType.Stream,
        IPAddress? seenAs = null)
    {
        HashSet<string> expected = [.. tasks];
        List<Echo> responses = [];
        await Wait.Until(
            $"{type} to {new IPEndPoint(address, port)} reaches {string.Join(", ", expected)}",
            async () =>
            {
                responses.Clear();
                while (responses.Count < MaxRequests
                    && (responses.Count < 4 * expected.Count || !expected.IsSubsetOf(responses.Select(static e => e.TaskId))))
                {
                    responses.Add(await from.EchoAsync(address, port, type, Probe));
                }
                return expected.SetEquals(responses.Select(static e => e.TaskId))
                    && (seenAs is null || responses.TrueForAll(e => e.Peer.Equals(seenAs)));
            },
            () => Task.FromResult(string.Join('\n', responses.Distinct())));
        if (seenAs is not null)
        {
            // Once the rules are in place, no connection may lose the address.
            (await from.ReachesAsync(address, port, expected, type)).AllFrom(seenAs);
        }
        return responses;
    }

    /// <summary>The same over TCP and UDP.</summary>
    public static async Task<IReadOnlyList<Echo>> ReachesAsync(
        this NetworkStack from, IPAddress address, int port, params IReadOnlyList<LanTask> tasks) =>
    [
        .. await from.ReachesAsync(address, port, tasks.Select(static t => t.Id), SocketType.Stream),
        .. await from.ReachesAsync(address, port, tasks.Select(static t => t.Id), SocketType.Dgram),
    ];

    /// <summary>The same, until the tasks also see the client's address. A new port is relayed until the kernel has its rules.</summary>
    public static async Task IsSeenAsAsync(
        this NetworkStack from, IPAddress client, IPAddress address, int port, params IReadOnlyList<LanTask> tasks)
    {
        foreach (SocketType type in Protocols)
        {
            await from.ReachesAsync(address, port, tasks.Select(static t => t.Id), type, client);
        }
    }

    /// <summary>Asserts that neither TCP nor UDP gets a response. Show first that another client gets one.</summary>
    public static Task CannotReachAsync(this NetworkStack from, IPAddress address, int port) => Task.WhenAll(Protocols.Select(async type =>
    {
        Echo? echo = null;
        try
        {
            echo = await from.EchoAsync(address, port, type, Probe);
        }
        catch (IOException)
        {
            // Refused or dropped.
        }
        Assert.True(echo is null, $"{type} to {new IPEndPoint(address, port)} received {echo}");
    }));

    /// <summary>Asserts that a machine of the LAN does not reach a task, even with a route to its address.</summary>
    /// <param name="network">Null for the engine's default bridge.</param>
    public static async Task IsClosedToAsync(this LanTask task, LanMachine neighbor, string? network)
    {
        IPAddress address = network is null ? IPAddress.Parse((await task.RunAsync("hostname -i")).Ok.Trim()) : task.AddressOn(network);
        await neighbor.RunAsync($"ip route replace {address} via {task.Node.Address}");
        await neighbor.Network.CannotReachAsync(address, EchoServer.Port);
    }

    /// <summary>Waits until a name has exactly these addresses.</summary>
    public static Task ResolvesAsync(this LanTask from, string name, params IEnumerable<IPAddress> addresses)
    {
        IPAddress[] expected = LanCluster.Sorted(addresses), found = [];
        return Wait.Until(
            $"{name} is [{string.Join(", ", expected.AsEnumerable())}] on {from.Node.Name}",
            async () => (found = await from.ResolveAsync(name)).SequenceEqual(expected),
            () => Task.FromResult($"[{string.Join(", ", found.AsEnumerable())}]\n{from.Node.Daemon.Log}"));
    }

    public static void AllFrom(this IEnumerable<Echo> responses, IPAddress client) =>
        Assert.Equal([client], responses.Select(static e => e.Peer).Distinct());

    /// <summary>Sends 4 MB through a connection to an echo task, and asserts that they return unchanged.</summary>
    public static async Task TransfersAsync(this NetworkStack from, IPAddress address, int port)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        using Socket socket = await from.ConnectAsync(new(address, port), SocketType.Stream, timeout.Token);
        await socket.EchoAsync();
        await using var stream = new NetworkStream(socket);
        byte[] sent = new byte[4_000_000], received = new byte[sent.Length];
        new Random(1).NextBytes(sent);
        await Task.WhenAll(stream.WriteAsync(sent, timeout.Token).AsTask(), stream.ReadExactlyAsync(received, timeout.Token).AsTask());
        Assert.True(sent.AsSpan().SequenceEqual(received));
    }
}
