using System.Diagnostics;
using System.Globalization;
using System.Net;
using Docker.Swarmkit.V1;
using Google.Protobuf;
using Microsoft.Extensions.Logging.Abstractions;
using Skep.Networking.Model;
using Skep.V1;

namespace Skep.Networking.Tests.Routing;

/// <summary>A <see cref="NodeNetwork"/> with a data path, in a child process in a namespace. Requests and responses are lines.</summary>
internal sealed class NodeProcess(Namespace machine, string nodeId, string address, string directory) : IDisposable
{
    public const string Argument = "--node-network";

    private static readonly RouteConnector Connector = new(Task.Run, TimeProvider.System);

    private readonly Process _child =
        machine.Start(Path.Combine(AppContext.BaseDirectory, "Skep.Networking.Tests"), Argument, nodeId, address, directory);

    public static async Task<int> RunAsync(string nodeId, string address, string directory)
    {
        static Task<string?> ServeAsync(TrafficChanges changes)
        {
            Connector.Paths = changes.Paths!;
            return Task.FromResult<string?>(null);
        }
        await using var network = new NodeNetwork(
            new() { Directory = directory, NodeId = () => nodeId, IsRouter = true, ServeTraffic = ServeAsync }, NullLogger.Instance);
        network.DataPath = new(IPAddress.Parse(address), DataPath.DefaultPort, "eth0", 1500);
        while (await Console.In.ReadLineAsync() is { } line)
        {
            string[] words = line.Split(' ');
            Console.WriteLine(
                (await RespondAsync(network, words[0], Convert.FromBase64String(words[1]), words[2])).ReplaceLineEndings(" "));
        }
        return 0;
    }

    /// <summary>Starts the loop, if this is the first update.</summary>
    public async Task ApplyAsync(EndpointUpdate update) => Assert.Equal("", await SendAsync("apply", update));

    /// <param name="address">Null adds a task whose address the engine has not reported.</param>
    public async Task ServeAsync(SwarmTask task, string? address) =>
        Assert.Equal("", await SendAsync(address is null ? "put" : "serve", task, address));

    public async Task WithdrawAsync(SwarmTask task) => Assert.Equal("", await SendAsync("withdraw", task));

    public async Task RemoveAsync(SwarmTask task) => Assert.Equal("", await SendAsync("remove", task));

    /// <summary>The last line that a task sends, or why the connection failed.</summary>
    public Task<string> ReadAsync(RouteTaskEntry task, int port) => SendAsync("read", task, $"{port}");

    public void Dispose()
    {
        _child.Kill();
        _child.WaitForExit();
        _child.Dispose();
    }

    private static async Task<string> RespondAsync(NodeNetwork network, string verb, byte[] message, string argument)
    {
        CancellationToken ct = CancellationToken.None;
        switch (verb)
        {
            case "apply":
                network.Start();
                await network.ApplyAsync(EndpointUpdate.Parser.ParseFrom(message), ct);
                break;
            case "put":
                network.Put(SwarmTask.Parser.ParseFrom(message));
                break;
            case "serve":
                await network.ServeAsync(SwarmTask.Parser.ParseFrom(message), IPAddress.Parse(argument), ct);
                break;
            case "withdraw":
                await network.WithdrawAsync(SwarmTask.Parser.ParseFrom(message).Id, ct);
                break;
            case "remove":
                await network.RemoveAsync(SwarmTask.Parser.ParseFrom(message).Id, ct);
                break;
            default:
                try
                {
                    int port = int.Parse(argument, CultureInfo.InvariantCulture);
                    using var reader = new StreamReader(await Connector.ConnectAsync(RouteTaskEntry.Parser.ParseFrom(message), port, ct));
                    return (await reader.ReadToEndAsync(ct)).Split('\n')[^1];
                }
                catch (IOException e)
                {
                    return e.Message;
                }
        }
        return string.Join(
            "; ", network.Statistics.Problems.Where(static p => p.Kind != NetworkProblemKind.Tunnel).Select(static p => p.Text));
    }

    private async Task<string> SendAsync(string verb, IMessage message, string? argument = null)
    {
        await _child.StandardInput.WriteLineAsync($"{verb} {Convert.ToBase64String(message.ToByteArray())} {argument}");
        return await _child.StandardOutput.ReadLineAsync().WaitAsync(TimeSpan.FromSeconds(60)) ?? "the process has exited";
    }
}
