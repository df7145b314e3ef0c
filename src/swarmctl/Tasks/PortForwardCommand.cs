using System.CommandLine;
using System.Globalization;
using System.Net.Sockets;
using Swarmctl.Connection;

namespace Swarmctl.Tasks;

/// <summary><c>swarmctl port-forward TASK [LOCAL:]PORT…</c>: a port of a task, on this machine's loopback.</summary>
internal static class PortForwardCommand
{
    private static readonly Argument<string[]> Words = CommandFactory.Words("task [local-port:]port...");

    public static Command Make() => CommandFactory.Make(
        "port-forward", "Forward local ports to TCP ports of a running task, until interrupted", RunAsync, Words);

    private static async Task RunAsync(Session s, CancellationToken ct)
    {
        string[] words = s.Flags.GetValue(Words) ?? [];
        if (words.Length < 2)
        {
            throw new UserException("port-forward needs a task and a port, such as: swarmctl port-forward web.1 8080:80");
        }

        (int Local, int Port)[] ports = [.. words[1..].Select(Parse)];
        var task = new FollowedTask(s, words[0], await RunningTask.FindAsync(s, words[0], ct));
        await Task.WhenAll(ports.Select(p => ListenAsync(s, task, p.Local, p.Port, ct)));
    }

    private static (int Local, int Port) Parse(string word)
    {
        string[] parts = word.Split(':');
        int[] numbers = [.. parts.Select(static p => int.TryParse(p, NumberStyles.None, CultureInfo.InvariantCulture, out int n) ? n : -1)];
        return numbers.Length <= 2 && numbers[^1] is > 0 and <= ushort.MaxValue && numbers[0] is >= 0 and <= ushort.MaxValue
            ? (numbers[0], numbers[^1])
            : throw new UserException(
                $"invalid port \"{word}\": expected PORT or LOCAL:PORT, such as 80 or 8080:80; 0:80 picks any free port");
    }

    private static async Task ListenAsync(Session s, FollowedTask task, int local, int port, CancellationToken ct)
    {
        using TcpListener listener = LoopbackPort.Listen(local, $"{local + 1}:{port}");
        s.Output.WriteLine($"Forwarding {listener.LocalEndpoint} to port {port}; press Ctrl-C to stop");
        s.Output.Flush();
        await LoopbackPort.ServeAsync(s, listener, client => CarryAsync(s, client, task, port, ct), ct);
    }

    private static async Task CarryAsync(Session s, TcpClient client, FollowedTask task, int port, CancellationToken ct)
    {
        string taskId = await task.IdAsync(ct);
        NetworkStream stream = client.GetStream();
        using TaskChannel channel = await TaskChannel.OpenAsync(
            s, new() { TaskId = taskId, Port = new() { Port = (uint)port } }, ct);
        Task sending = channel.SendAllAsync(stream, ct);
        await channel.Output.CopyToAsync(stream, ct);
        if (channel.Error.Length > 0)
        {
            s.Errors.WriteLine("Error: " + channel.Error);
        }
        client.Close();
        await sending.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
