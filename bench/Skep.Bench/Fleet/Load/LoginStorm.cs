using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using System.Net.Http.Json;
using System.Net.Sockets;
using Docker.Swarmkit.V1;
using Google.Protobuf;
using Skep.Api;

namespace Skep.Bench.Fleet.Load;

/// <summary>Measures Raft write latency with and without a flood of failed logins.</summary>
internal static class LoginStorm
{
    private const int Clients = 200;

    private static readonly TimeSpan LoginPause = TimeSpan.FromMilliseconds(400);
    private static readonly TimeSpan WritePause = TimeSpan.FromMilliseconds(10);

    public static async Task<string> WritesAsync(Control.ControlClient control, TimeSpan time, CancellationToken ct)
    {
        List<double> ms = [];
        for (var clock = Stopwatch.StartNew(); clock.Elapsed < time; await Task.Delay(WritePause, ct))
        {
            var spec = new ConfigSpec { Annotations = new() { Name = Ids.New() }, Data = ByteString.CopyFromUtf8("value") };
            TimeSpan began = clock.Elapsed;
            await control.CreateConfigAsync(new() { Spec = spec }, cancellationToken: ct);
            ms.Add((clock.Elapsed - began).TotalMilliseconds);
        }
        return Latencies.Describe(ms);
    }

    public static async Task<string> WritesInStormAsync(Control.ControlClient control, Uri console, TimeSpan time, CancellationToken ct)
    {
        ConcurrentQueue<HttpStatusCode> answers = [];
        Task<string> writes = WritesAsync(control, time, ct);
        await Task.WhenAll(Enumerable.Range(1, Clients).Select(async number =>
        {
            // Vary the client address and the username, so that no single rate limit stops the flood.
            using HttpClient client = ClientAt(IPAddress.Parse($"127.0.1.{number}"));
            await Task.Delay(LoginPause * number / Clients, ct);
            while (!writes.IsCompleted)
            {
                using HttpResponseMessage answer = await client.PostAsJsonAsync(
                    new Uri(console, "api/v1/Logins/LogIn"), new { name = Ids.New(), password = "a wrong password" }, ct);
                answers.Enqueue(answer.StatusCode);
                await Task.Delay(LoginPause, ct);
            }
        }));
        return $"{await writes}; logins: {string.Join(", ", answers.CountBy(static a => a).Select(static a => $"{a.Value:N0} {a.Key}"))}";
    }

    private static HttpClient ClientAt(IPAddress own) => new(new SocketsHttpHandler
    {
        UseProxy = false,
        ConnectCallback = async (context, ct) =>
        {
            var socket = new Socket(own.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
            socket.Bind(new IPEndPoint(own, 0));
            await socket.ConnectAsync(IPAddress.Loopback, context.DnsEndPoint.Port, ct);
            return new NetworkStream(socket, ownsSocket: true);
        },
    });
}
