using System.Collections.Concurrent;

namespace Swarmctl.Sketches.Reading;

/// <summary>
/// Distributes the lines of a file or stream to workers, one for each consumer. The workers read a file themselves; a stream is read by one
/// thread, which splits it between lines. The memory is limited by the buffers, whatever the size of the input.
/// </summary>
internal sealed class Feeder(IReadOnlyList<BufferConsumer> consumers, Progress progress)
{
    private readonly ConcurrentQueue<Exception> _failures = new();

    /// <summary>Processes the whole file; returns after the last line.</summary>
    public void FeedFile(LineFile file)
    {
        long total = file.Segments, taken = -1;
        Run(consumer =>
        {
            var buffer = new LineBuffer();
            for (long segment = Interlocked.Increment(ref taken); segment < total
                && _failures.IsEmpty; segment = Interlocked.Increment(ref taken))
            {
                file.Read(segment, buffer, consumer, progress);
            }
        });
    }

    /// <summary>Processes a stream to its end; returns after the last line.</summary>
    /// <param name="stream">The stream to read.</param>
    /// <param name="begin">Bytes that were already read from it.</param>
    public void FeedStream(Stream stream, ReadOnlySpan<byte> begin)
    {
        // Each buffer is either full and on its way to a worker, or empty and on its way back.
        int buffers = (consumers.Count * 2) + 1;
        using var full = new BlockingCollection<LineBuffer>(buffers);
        using var empty = new BlockingCollection<LineBuffer>(buffers);
        for (int i = 1; i < buffers; i++)
        {
            empty.Add(new LineBuffer());
        }
        var current = new LineBuffer();
        current.Append(begin);
        var reader = new Thread(() => Guard(() => ReadStream(stream, current, full, empty), full)) { IsBackground = true };
        reader.Start();
        Run(consumer =>
        {
            foreach (LineBuffer buffer in full.GetConsumingEnumerable())
            {
                try
                {
                    if (_failures.IsEmpty)
                    {
                        Take(consumer, buffer.Content);
                    }
                }
                catch (Exception e)
                {
                    _failures.Enqueue(e);
                }

                // Returned even after a failure, because the reader may be waiting for the buffer.
                buffer.Truncate(0);
                empty.Add(buffer);
            }
        });
    }

    private static void Take(BufferConsumer consumer, ReadOnlySpan<byte> content)
    {
        int taken = consumer.TakeLines(content);
        if (taken < content.Length)
        {
            // Only the last buffer can end without a newline.
            consumer.TakeLine(content[taken..]);
        }
    }

    private void ReadStream(Stream stream, LineBuffer current, BlockingCollection<LineBuffer> full, BlockingCollection<LineBuffer> empty)
    {
        while (_failures.IsEmpty)
        {
            // A pipe returns few bytes at a time; a buffer is passed on when it is full, or at the end.
            int read = stream.Read(current.Free);
            current.Filled(read);
            progress.Add(read);
            if (read > 0 && current.Held < LineBuffer.FirstBytes)
            {
                continue;
            }
            int lines = read == 0 ? current.Held : consumers[0].CompleteLength(current.Content);
            if (lines > 0)
            {
                LineBuffer next = empty.Take();
                next.Append(current.Content[lines..]);
                current.Truncate(lines);
                full.Add(current);
                current = next;
            }
            if (read == 0)
            {
                return;
            }
        }
    }

    private void Guard(Action read, BlockingCollection<LineBuffer> full)
    {
        try
        {
            read();
        }
        catch (Exception e)
        {
            _failures.Enqueue(e);
        }
        finally
        {
            full.CompleteAdding();
        }
    }

    private void Run(Action<BufferConsumer> work)
    {
        Thread[] threads = [.. consumers.Select(consumer => new Thread(() =>
        {
            try
            {
                work(consumer);
            }
            catch (Exception e)
            {
                _failures.Enqueue(e);
            }
        }))];
        foreach (Thread thread in threads)
        {
            thread.Start();
        }
        foreach (Thread thread in threads)
        {
            thread.Join();
        }
        ThrowFailure();
    }

    private void ThrowFailure()
    {
        if (_failures.TryPeek(out Exception? failure))
        {
            throw failure is UserException or IOException ? new UserException(failure.Message) : failure;
        }
    }
}
