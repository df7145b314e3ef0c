using System.Threading.Channels;

namespace Skep.Store;

/// <summary>Commits in the order in which they are applied. The queue is bounded: a slow reader gets an error and starts again.</summary>
public sealed class StoreSubscription : IDisposable
{
    private readonly Channel<StoreCommit> _channel;
    private readonly Action<StoreSubscription> _unsubscribe;

    internal StoreSubscription(int capacity, Action<StoreSubscription> unsubscribe)
    {
        _channel = Channel.CreateBounded<StoreCommit>(new BoundedChannelOptions(capacity) { SingleWriter = true });
        _unsubscribe = unsubscribe;
    }

    /// <summary>The commits. Completes with <see cref="StoreLaggedException"/> when the reader fell behind.</summary>
    public ChannelReader<StoreCommit> Commits => _channel.Reader;

    /// <summary>Ends the subscription.</summary>
    public void Dispose()
    {
        _unsubscribe(this);
        _channel.Writer.TryComplete();
    }

    /// <returns>False when the reader lagged and the subscription is over.</returns>
    internal bool Offer(StoreCommit commit)
    {
        if (_channel.Writer.TryWrite(commit))
        {
            return true;
        }
        End();
        return false;
    }

    internal void End() => _channel.Writer.TryComplete(new StoreLaggedException());
}
