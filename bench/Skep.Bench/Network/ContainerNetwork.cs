using System.Buffers.Binary;
using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using Skep.Bench.Shared;
using Skep.TestEngine;

namespace Skep.Bench.Network;

/// <summary>Runs this machine's tools, and sends requests, in a container's network namespace.</summary>
/// <param name="NameServer">The server in the container's /etc/resolv.conf.</param>
internal sealed record ContainerNetwork(int ProcessId, IPAddress NameServer)
{
    private const int HeaderBytes = 12;

    private string Namespace => $"/proc/{ProcessId}/ns/net";

    public static async Task<ContainerNetwork> OfAsync(Container container)
    {
        JsonElement details = await container.Host.Engine.GetAsync($"/containers/{container.Id}/json");
        int pid = details.GetProperty("State").GetProperty("Pid").GetInt32();
        string line = File.ReadLines($"/proc/{pid}/root/etc/resolv.conf")
            .First(static l => l.StartsWith("nameserver ", StringComparison.Ordinal));
        return new(pid, IPAddress.Parse(line.Split(' ')[1]));
    }

    public Task<string> RunAsync(params string[] command) => Machine.RunAsync("nsenter", [$"--net={Namespace}", .. command]);

    /// <summary>Runs a server while <paramref name="use"/> runs.</summary>
    public async Task<T> WithServerAsync<T>(string[] command, int port, Func<Task<T>> use)
    {
        using Process server = Process.Start(
            new ProcessStartInfo("nsenter", [$"--net={Namespace}", .. command]) { RedirectStandardOutput = true })!;
        server.BeginOutputReadLine();
        try
        {
            await Machine.UntilAsync(
                $"{command[0]} to listen", Orchestrator.Timeout, TimeSpan.FromMilliseconds(20),
                async () => (await RunAsync("ss", "-Hltn", $"sport = {port}")).Length > 0);
            return await use();
        }
        finally
        {
            server.Kill();
            await server.WaitForExitAsync();
        }
    }

    /// <summary>Resolves a name without a cache, and sends a request to its <see cref="EchoServer"/> on a new connection.</summary>
    /// <returns>Why it failed; null if it succeeded.</returns>
    public async Task<string?> TryRequestAsync(string name, TimeSpan timeout)
    {
        try
        {
            await new NetworkStack(Namespace).EchoAsync(await ResolveAsync(name, timeout), EchoServer.Port, timeout: timeout);
            return null;
        }
        catch (IOException e)
        {
            return e.Message;
        }
    }

    /// <summary>The first IPv4 address of a name that has no dots.</summary>
    /// <exception cref="IOException">It has none, or the server did not respond.</exception>
    public async Task<IPAddress> ResolveAsync(string name, TimeSpan timeout)
    {
        // One question of type A and class IN, with recursion desired.
        byte[] query = [0, 1, 1, 0, 0, 1, 0, 0, 0, 0, 0, 0, (byte)name.Length, .. Encoding.ASCII.GetBytes(name), 0, 0, 1, 0, 1];
        byte[] response = new byte[512];
        using var deadline = new CancellationTokenSource(timeout);
        try
        {
            using Socket socket = await new NetworkStack(Namespace).ConnectAsync(new(NameServer, 53), SocketType.Dgram, deadline.Token);
            await socket.SendAsync(query, deadline.Token);
            if (await socket.ReceiveAsync(response, deadline.Token) < HeaderBytes
                || BinaryPrimitives.ReadUInt16BigEndian(response.AsSpan(6)) == 0)
            {
                throw new IOException($"{name} has no address (response code {response[3] & 0xf})");
            }
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException)
        {
            throw new IOException($"resolving {name}: {(e is SocketException ? e.Message : "timed out")}", e);
        }

        // The first record follows the question: a pointer to the name or the name itself, then type, class, TTL and length.
        int nameBytes = response[query.Length] >= 0xc0 ? 2 : name.Length + 2;
        return new IPAddress(response.AsSpan(query.Length + nameBytes + 10, 4));
    }
}
