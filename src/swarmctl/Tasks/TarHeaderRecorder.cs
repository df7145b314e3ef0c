using System.Buffers;
using System.Formats.Tar;
using System.Text;
using Swarmctl.Output;

namespace Swarmctl.Tasks;

/// <summary>
/// Passes an archive on to a <see cref="TarReader"/> and keeps the bytes of the current entry's headers, since the reader does not say
/// whether a name was valid UTF-8.
/// </summary>
internal sealed class TarHeaderRecorder(Stream archive) : ReadOnlyStream
{
    // Extended attributes are in the headers, too, and take up to 64 KiB each.
    private const int MaxBytes = 1024 * 1024;

    private readonly ArrayBufferWriter<byte> _headers = new();
    private bool _isRecording;

    /// <summary>Reads the next entry with a reader of this stream; null at the end.</summary>
    public async Task<TarEntry?> NextAsync(TarReader reader, CancellationToken ct)
    {
        _headers.ResetWrittenCount();
        _isRecording = true;
        TarEntry? entry = await reader.GetNextEntryAsync(copyData: false, ct);
        _isRecording = false;
        return entry;
    }

    /// <summary>Whether a name of the current entry was decoded without loss. A header may have a long path in two pieces.</summary>
    public bool IsIntact(string name) => !name.Contains(NonUtf8Names.Replacement)
        || name.Split('/').All(part => _headers.WrittenSpan.IndexOf(Encoding.UTF8.GetBytes(part)) >= 0);

    public override int Read(Span<byte> buffer) => Record(buffer[..archive.Read(buffer)]);

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        int read = await archive.ReadAsync(buffer, cancellationToken);
        return Record(buffer.Span[..read]);
    }

    private int Record(ReadOnlySpan<byte> bytes)
    {
        if (_isRecording && _headers.WrittenCount < MaxBytes)
        {
            _headers.Write(bytes);
        }
        return bytes.Length;
    }
}
