using System.Threading.Channels;
using Google.Protobuf;

namespace Skep.Node.Proxy;

/// <summary>Sends messages in batches. The first message after a quiet period is sent at once.</summary>
internal sealed class BatchWriter<T>(TimeProvider time)
    where T : IMessage
{
    private const int MaxQueued = 4096;
    private const int FullBatchBytes = 512 * 1024;

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(5);

    private readonly Channel<T> _queue = Channel.CreateBounded<T>(new BoundedChannelOptions(MaxQueued) { SingleReader = true });

    /// <summary>Waits for space in the queue. After <see cref="RunAsync"/> has ended, it discards the message.</summary>
    public async ValueTask WriteAsync(T message, CancellationToken ct)
    {
        while (!_queue.Writer.TryWrite(message) && await _queue.Writer.WaitToWriteAsync(ct))
        {
        }
    }

    public async Task RunAsync(Func<List<T>, Task> send, CancellationToken ct)
    {
        try
        {
            for (List<T> batch = []; await _queue.Reader.WaitToReadAsync(ct); batch.Clear())
            {
                int bytes = 0;
                while (bytes < FullBatchBytes && _queue.Reader.TryRead(out T? message))
                {
                    batch.Add(message);
                    bytes += message.CalculateSize();
                }
                await send(batch);
                await Task.Delay(bytes < FullBatchBytes ? Interval : TimeSpan.Zero, time, ct);
            }
        }
        finally
        {
            _queue.Writer.TryComplete();
        }
    }
}
