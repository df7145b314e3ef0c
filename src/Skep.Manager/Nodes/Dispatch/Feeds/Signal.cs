using System.Threading.Channels;

namespace Skep.Manager.Dispatch.Feeds;

/// <summary>Wakes one waiter. If it is set several times before the wait, it wakes the waiter once.</summary>
internal sealed class Signal
{
    private readonly Channel<bool> _channel =
        Channel.CreateBounded<bool>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite, SingleReader = true });

    /// <summary>Wakes the waiter, or the next one.</summary>
    public void Set() => _channel.Writer.TryWrite(true);

    /// <summary>Clears the signal.</summary>
    /// <returns>Whether it was set.</returns>
    public bool Reset() => _channel.Reader.TryRead(out _);

    /// <summary>Waits until it is set.</summary>
    public ValueTask<bool> WaitAsync(CancellationToken ct) => _channel.Reader.ReadAsync(ct);
}
