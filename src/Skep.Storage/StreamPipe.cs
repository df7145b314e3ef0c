using System.IO.Pipelines;

namespace Skep.Storage;

/// <summary>Connects code that writes a stream to code that reads it.</summary>
public static class StreamPipe
{
    private const int BufferBytes = 1024 * 1024;

    private static readonly PipeOptions Buffering = new(
        pauseWriterThreshold: BufferBytes, resumeWriterThreshold: BufferBytes / 2, minimumSegmentSize: BufferBytes / 16);

    /// <summary>Succeeds only if both sides do. A file proves authentic only at its end, which may be after the reader is done.</summary>
    public static async Task RunAsync(
        Func<Stream, CancellationToken, Task> write, Func<Stream, CancellationToken, Task> read, CancellationToken ct)
    {
        var pipe = new Pipe(Buffering);
        using var failed = CancellationTokenSource.CreateLinkedTokenSource(ct);
        Task writing = WriteAsync();
        try
        {
            await read(pipe.Reader.AsStream(), ct);
        }
        catch
        {
            // A blocking write takes no token, and ends only with the reader.
            await failed.CancelAsync();
            await pipe.Reader.CompleteAsync();
            await writing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw;
        }
        await pipe.Reader.CompleteAsync();
        await writing;

        async Task WriteAsync()
        {
            try
            {
                await write(pipe.Writer.AsStream(), failed.Token);
                await pipe.Writer.CompleteAsync();
            }
            catch (Exception e)
            {
                await pipe.Writer.CompleteAsync(e);
                throw;
            }
        }
    }
}
