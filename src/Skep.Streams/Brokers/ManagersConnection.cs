using System.Threading.Channels;
using Grpc.Core;
using Skep.V1;

namespace Skep.Streams.Brokers;

/// <summary>One gRPC call from a broker to the leading manager.</summary>
internal sealed class ManagersConnection : IDisposable
{
    private const int MaxQueued = 100_000;
    private static readonly TimeSpan HeartbeatPeriod = TimeSpan.FromMilliseconds(500);

    private readonly IDisposable _channel;
    private readonly TimeProvider _time;
    private readonly CancellationTokenSource _ending = new();
    private readonly AsyncDuplexStreamingCall<BrokerMessage, ManagersMessage> _call;
    private readonly Channel<BrokerMessage> _queue =
        Channel.CreateBounded<BrokerMessage>(new BoundedChannelOptions(MaxQueued) { SingleReader = true });

    private ITimer? _heartbeats;

    /// <param name="manager">The channel to a manager, which this connection disposes of.</param>
    /// <param name="start">The first message.</param>
    /// <param name="onSending">Called before each message is sent.</param>
    public ManagersConnection(
        (CallInvoker Invoker, IDisposable Channel) manager, BrokerStart start, Action<BrokerMessage> onSending, TimeProvider time)
    {
        (_channel, _time) = (manager.Channel, time);
        _call = new StreamsManagers.StreamsManagersClient(manager.Invoker).Serve(cancellationToken: _ending.Token);
        Send(new BrokerMessage { Start = start });
        _ = SendAsync(onSending, _ending.Token);
    }

    /// <summary>Queues a message.</summary>
    /// <returns>false if the queue is full, because the manager does not read.</returns>
    public bool Send(BrokerMessage message) => _queue.Writer.TryWrite(message);

    public void StartHeartbeats(Func<bool> isAlive) => _heartbeats = _time.CreateTimer(
        _ =>
        {
            if (isAlive())
            {
                Send(new BrokerMessage { Alive = true });
            }
        },
        null, HeartbeatPeriod, HeartbeatPeriod);

    public void StopHeartbeats() => _heartbeats?.Dispose();

    /// <summary>Receives the next message. After a timeout the call stays open, and must not be read again.</summary>
    /// <exception cref="TimeoutException">No message arrived in time.</exception>
    /// <exception cref="IOException">The manager has ended the call.</exception>
    /// <exception cref="RpcException">The call has failed.</exception>
    public async Task<ManagersMessage> ReceiveAsync(TimeSpan timeout)
    {
        try
        {
            return await _call.ResponseStream.MoveNext(_ending.Token).WaitAsync(timeout, _time)
                ? _call.ResponseStream.Current
                : throw new IOException("the manager ended the session");
        }
        catch (TimeoutException)
        {
            throw new TimeoutException($"the manager was silent for {timeout.TotalSeconds:0.#} s");
        }
    }

    /// <summary>Ends the call, also while a message is awaited.</summary>
    public void Abort() => _ending.Cancel();

    public void Dispose()
    {
        StopHeartbeats();
        Abort();
        _call.Dispose();
        _channel.Dispose();
    }

    private async Task SendAsync(Action<BrokerMessage> onSending, CancellationToken ct)
    {
        try
        {
            while (await _queue.Reader.WaitToReadAsync(ct))
            {
                while (_queue.Reader.TryRead(out BrokerMessage? message))
                {
                    onSending(message);
                    await _call.RequestStream.WriteAsync(message, ct);
                }
            }
        }
        catch (Exception e) when (e is RpcException or IOException or InvalidOperationException or OperationCanceledException)
        {
            // The call has ended, and its reader gets the reason.
        }
    }
}
