using System.Net.WebSockets;
using Grpc.Core;
using Skep.Access;
using Skep.Access.Accounts;
using Skep.Access.Admission;
using Skep.V1;

namespace Skep.WebConsole.Sockets;

/// <summary>The WebSocket of one tab: its login, its heartbeats, and its calls.</summary>
internal sealed class ApiSocket : IDisposable
{
    public const int MaxCalls = 64;

    public static readonly TimeSpan HeartbeatPeriod = TimeSpan.FromSeconds(2);

    // For the client's first frame, and for its last.
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    private readonly UserGateway _gateway;
    private readonly TimeProvider _time;
    private readonly CancellationTokenSource _closed;
    private readonly JsonSocket _socket;

    // Only the loop that receives touches it.
    private readonly Dictionary<int, SocketCall> _calls = [];

    public ApiSocket(WebSocket socket, UserGateway gateway, TimeProvider time)
    {
        (_gateway, _time, _closed) = (gateway, time, new CancellationTokenSource(Timeout, time));
        _socket = new JsonSocket(socket, _closed.Token);
    }

    /// <summary>Serves the socket until it ends.</summary>
    /// <param name="client">Where it comes from.</param>
    /// <param name="hello">Returns the manager's description.</param>
    /// <param name="loggedIn">Called once the client has shown a session.</param>
    /// <param name="ct">Ends it.</param>
    public async Task RunAsync(LoginClient client, Func<ConsoleHello> hello, Action loggedIn, CancellationToken ct)
    {
        await using CancellationTokenRegistration stopping = ct.Register(_closed.Cancel);
        Task[] loops = [];
        Status? error = null;
        try
        {
            ClientMessage? first = await _socket.ReceiveAsync(ApiJson.LargestLoginBytes);
            var credentials = new Credentials(first?.Token ?? "", client);
            using IDisposable place = await _gateway.EnterAsync(credentials, _closed.Token);
            _closed.CancelAfter(System.Threading.Timeout.InfiniteTimeSpan);
            loggedIn();
            loops = [BeatAsync(credentials, hello), ReceiveAllAsync(credentials)];
            await Task.WhenAny(loops).Unwrap();
        }
        catch (RpcException e)
        {
            error = e.Status;
        }
        catch (Exception e) when (e is WebSocketException or OperationCanceledException or IOException)
        {
            // The browser has gone, or the manager stops.
        }
        finally
        {
            await CloseAsync(error).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await _closed.CancelAsync();
            await Task.WhenAll(loops).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await EndCallsAsync();
        }
    }

    public void Dispose()
    {
        _socket.Dispose();
        _closed.Dispose();
    }

    private async Task CloseAsync(Status? error)
    {
        _closed.CancelAfter(Timeout);
        if (error is { } status)
        {
            await _socket.SendAsync(json => json.WriteError(status));
        }
        await _socket.CloseAsync();
    }

    private async Task BeatAsync(Credentials credentials, Func<ConsoleHello> about)
    {
        using var timer = new PeriodicTimer(HeartbeatPeriod, _time);
        ConsoleHello? said = null;
        do
        {
            ConsoleHello hello = about();
            (hello.Person, hello.Session) = _gateway.Identify(credentials);
            await _socket.SendAsync(json =>
            {
                if (!hello.Equals(said))
                {
                    json.WriteMessage("hello", hello);
                }
            });
            said = hello;
        }
        while (await timer.WaitForNextTickAsync(_closed.Token));
    }

    private async Task ReceiveAllAsync(Credentials credentials)
    {
        while (await _socket.ReceiveAsync(ApiJson.LargestRequestBytes) is { } frame)
        {
            await ForgetEndedAsync();
            if (frame is { Watch: null, Call: null })
            {
                // The call may have ended while the frame was in flight.
                _calls.GetValueOrDefault(frame.Id)?.Take(frame);
                continue;
            }
            if (_calls.Count >= MaxCalls || _calls.ContainsKey(frame.Id))
            {
                throw Refusal.TooMuch($"a socket allows at most {MaxCalls} open calls, each with a unique id");
            }
            var call = new SocketCall(frame, _socket, _gateway, credentials, _time);
            _calls.Add(frame.Id, call);
            call.Start();
        }
    }

    private Task EndCallsAsync()
    {
        foreach (SocketCall call in _calls.Values)
        {
            call.Cancel();
        }
        return ForgetEndedAsync();
    }

    private async Task ForgetEndedAsync()
    {
        foreach ((int id, SocketCall call) in _calls.Where(static c => c.Value.IsCancelled || c.Value.Completion.IsCompleted).ToList())
        {
            await call.Completion;
            _calls.Remove(id);
            call.Dispose();
        }
    }
}
