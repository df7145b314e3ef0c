using System.Buffers;

namespace Skep.Bench.Shared;

/// <summary>A pipelined connection.</summary>
internal abstract class Pipe(Stream stream) : IDisposable
{
    public const int CommandSizeBytes = 128;

    public Stream Stream => stream;

    /// <summary>Writes a command. Its response carries the same slot.</summary>
    public abstract void Encode(IBufferWriter<byte> output, int slot);

    /// <summary>Parses complete responses from the received bytes.</summary>
    /// <param name="received">The received bytes.</param>
    /// <param name="answered">Receives the completed slots.</param>
    /// <param name="replies">Receives bytes to send to the peer.</param>
    /// <returns>The number of bytes consumed.</returns>
    /// <exception cref="IOException">A command was rejected.</exception>
    public abstract int Decode(ReadOnlySpan<byte> received, List<int> answered, IBufferWriter<byte> replies);

    public void Dispose()
    {
        stream.Dispose();
        GC.SuppressFinalize(this);
    }
}
