using System.Threading.Channels;
using Google.Protobuf;

namespace Skep.Offers.Core;

/// <summary>The events that wait for one subscriber. The master writes them, and the subscriber's request reads them.</summary>
/// <param name="id">The value of the header <c>Mesos-Stream-Id</c>.</param>
/// <param name="wake">Called when the stream has capacity again, or its reader has left.</param>
internal sealed class EventStream(string id, Action wake)
{
    /// <summary>From this size on, the master holds back offers and updates, which can wait.</summary>
    public const int CrowdedBytes = 256 * 1024;

    /// <summary>Beyond this size, the subscriber is disconnected.</summary>
    public const int MaxBytes = 8 * 1024 * 1024;

    private readonly Channel<(IMessage Event, int Bytes)> _events = Channel.CreateUnbounded<(IMessage, int)>(new() { SingleReader = true });
    private long _bytes;
    private volatile bool _isEnded;
    private volatile bool _isAborted;

    public string Id => id;

    /// <summary>Whether it accepts no more events.</summary>
    public bool IsEnded => _isEnded;

    public bool HasCapacity => !_isEnded && Volatile.Read(ref _bytes) < CrowdedBytes;

    public void Send(IMessage message)
    {
        int bytes = message.CalculateSize();
        if (Interlocked.Add(ref _bytes, bytes) > MaxBytes)
        {
            Abort();
        }
        _events.Writer.TryWrite((message, bytes));
    }

    /// <summary>Ends the stream after the events that wait.</summary>
    public void End()
    {
        _isEnded = true;
        _events.Writer.TryComplete();
    }

    /// <summary>Ends the stream, and drops the events that wait.</summary>
    public void Abort()
    {
        _isAborted = true;
        End();
        wake();
    }

    /// <summary>Waits for an event; false once the stream has ended and none is left.</summary>
    public async Task<bool> WaitAsync(CancellationToken ct) => await _events.Reader.WaitToReadAsync(ct) && !_isAborted;

    /// <summary>The next event; null if none waits.</summary>
    public IMessage? Take()
    {
        if (_isAborted || !_events.Reader.TryRead(out (IMessage Event, int Bytes) next))
        {
            return null;
        }
        long left = Interlocked.Add(ref _bytes, -next.Bytes);
        if (left < CrowdedBytes && left + next.Bytes >= CrowdedBytes)
        {
            wake();
        }
        return next.Event;
    }
}
