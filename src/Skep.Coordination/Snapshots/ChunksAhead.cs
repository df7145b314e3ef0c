using System.Collections.Concurrent;
using System.Runtime.ExceptionServices;

namespace Skep.Coordination.Snapshots;

/// <summary>
/// Reads, decrypts and hashes a snapshot on its own thread, a few chunks ahead of the thread that builds the tree. Loading a large tree
/// then takes as long as the slower of the two, not their sum.
/// </summary>
internal static class ChunksAhead
{
    private const int Ahead = 3;

    /// <param name="read">Reads the chunks one by one, into buffers of at least the size that it requests.</param>
    /// <returns>The chunks, each valid until the next one is requested.</returns>
    public static IEnumerable<ReadOnlyMemory<byte>> Of(Func<Func<int, Memory<byte>>, IEnumerable<ReadOnlyMemory<byte>>> read)
    {
        using var chunks = new BlockingCollection<ReadOnlyMemory<byte>>(Ahead);
        using var stop = new CancellationTokenSource();
        ExceptionDispatchInfo? failure = null;
        byte[]?[] buffers = new byte[]?[Ahead + 2];
        var reader = new Thread(() =>
        {
            try
            {
                // Some buffers are queued, the consumer holds one, and one is being filled.
                int next = 0;
                foreach (ReadOnlyMemory<byte> chunk in read(count => Buffer(ref buffers[next], count)))
                {
                    chunks.Add(chunk, stop.Token);
                    next = (next + 1) % buffers.Length;
                }
            }
            catch (Exception e)
            {
                failure = ExceptionDispatchInfo.Capture(e);
            }
            chunks.CompleteAdding();
        })
        { IsBackground = true, Name = "snapshot" };
        reader.Start();
        try
        {
            foreach (ReadOnlyMemory<byte> chunk in chunks.GetConsumingEnumerable())
            {
                yield return chunk;
            }
        }
        finally
        {
            stop.Cancel();
            reader.Join();
        }
        failure?.Throw();
    }

    private static Memory<byte> Buffer(ref byte[]? buffer, int count)
    {
        if (buffer is null || buffer.Length < count)
        {
            buffer = GC.AllocateUninitializedArray<byte>(Math.Max(count, SnapshotChunks.ChunkBytes * 2));
        }
        return buffer.AsMemory(0, count);
    }
}
