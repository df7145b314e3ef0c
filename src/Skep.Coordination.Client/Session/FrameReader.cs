using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using Skep.Jute;

namespace Skep.Coordination.Client.Session;

/// <summary>
/// Splits a stream into frames. Each frame has its own memory, so that results can refer to it for as long as the caller needs them. A long
/// frame is received directly into its memory.
/// </summary>
internal sealed class FrameReader(Stream stream, int maxBytes)
{
    // If a frame claims to be longer than this, memory is allocated only as the bytes arrive.
    private const int TrustedBytes = 1024 * 1024;

    // The responses to connect requests and credentials have about 50 bytes.
    private const int MaxGreetingBytes = 16 * 1024;
    private readonly byte[] _ahead = new byte[16 * 1024];
    private int _start;
    private int _end;

    /// <summary>Called when a part of a long frame arrives: the whole frame may take longer than the read timeout.</summary>
    public Action? PartCame { get; set; }

    /// <exception cref="EndOfStreamException">The server has closed the connection.</exception>
    /// <exception cref="JuteFormatException">The length of the frame is invalid.</exception>
    public async ValueTask<byte[]> ReadAsync(CancellationToken ct)
    {
        int length = await ReadLengthAsync(ct).ConfigureAwait(false);
        return length >= 0 && length <= maxBytes
            ? await ReadBodyAsync(length, ct).ConfigureAwait(false)
            : throw new JuteFormatException(
                $"a frame has a length of {length} bytes; expected 0 to {maxBytes} ({nameof(CoordinationClientOptions.MaxFrameBytes)})");
    }

    /// <summary>
    /// Reads one of a connection's first responses. These are short, which reveals a server with another protocol immediately.
    /// </summary>
    /// <inheritdoc cref="ReadAsync"/>
    public async ValueTask<byte[]> ReadGreetingAsync(CancellationToken ct)
    {
        int length = await ReadLengthAsync(ct).ConfigureAwait(false);
        return length is >= 0 and <= MaxGreetingBytes
            ? await ReadBodyAsync(length, ct).ConfigureAwait(false)
            : throw new JuteFormatException(
                $"the first response claims to have {length} bytes: the server does not speak ZooKeeper's protocol");
    }

    // The reader mostly waits here, so a pooled task avoids allocations.
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<int> ReadLengthAsync(CancellationToken ct)
    {
        while (_end - _start < 4)
        {
            await FillAsync(ct).ConfigureAwait(false);
        }
        _start += 4;
        return BinaryPrimitives.ReadInt32BigEndian(_ahead.AsSpan(_start - 4));
    }

    private async ValueTask<byte[]> ReadBodyAsync(int length, CancellationToken ct)
    {
        byte[] frame = GC.AllocateUninitializedArray<byte>(Math.Min(length, TrustedBytes));
        int have = Math.Min(length, _end - _start);
        _ahead.AsSpan(_start, have).CopyTo(frame);
        _start += have;
        while (have < length)
        {
            if (have == frame.Length)
            {
                byte[] larger = GC.AllocateUninitializedArray<byte>((int)Math.Min(length, 2L * have));
                frame.CopyTo(larger, 0);
                frame = larger;
            }
            int received = await stream.ReadAsync(frame.AsMemory(have), ct).ConfigureAwait(false);
            have += received > 0 ? received : throw Closed();
            if (length > TrustedBytes)
            {
                PartCame?.Invoke();
            }
        }
        return frame;
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    private async ValueTask FillAsync(CancellationToken ct)
    {
        _ahead.AsSpan(_start, _end - _start).CopyTo(_ahead);
        _end -= _start;
        _start = 0;
        int received = await stream.ReadAsync(_ahead.AsMemory(_end), ct).ConfigureAwait(false);
        _end += received > 0 ? received : throw Closed();
    }

    private static EndOfStreamException Closed() => new("the server closed the connection");
}
