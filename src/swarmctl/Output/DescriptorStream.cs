namespace Swarmctl.Output;

/// <summary>
/// Writes to an open file descriptor, at its current position, as other programs do. .NET's own stream for standard output ignores a reader
/// that has gone, so the command would write forever.
/// </summary>
internal sealed class DescriptorStream(int descriptor) : WriteOnlyStream
{
    public override void Write(ReadOnlySpan<byte> buffer) => Posix.Write(descriptor, buffer);

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    // The write takes less time than handing it to another thread.
    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        Write(buffer.Span);
        return ValueTask.CompletedTask;
    }
}
