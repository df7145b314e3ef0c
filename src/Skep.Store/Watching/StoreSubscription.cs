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

    /// <summary>
    /// Skips the commits without such a change, so that they do not wake the reader. It runs under the store's lock, so it must look only
    /// at the change.
    /// </summary>
    public Func<StoreChange, bool>? Filter { private get; set; }

    /// <summary>Ends the subscription.</summary>
    public void Dispose()
    {
        _unsubscribe(this);
        _channel.Writer.TryComplete();
    }

    /// <returns>False when the reader lagged and the subscription is over.</returns>
    internal bool Offer(StoreCommit commit)
    {
        if (Filter is { } filter && !commit.Changes.Any(filter))
        {
            return true;
        }
        if (_channel.Writer.TryWrite(commit))
        {
            return true;
        }
        End();
        return false;
    }

    internal void End() => _channel.Writer.TryComplete(new StoreLaggedException());
}
