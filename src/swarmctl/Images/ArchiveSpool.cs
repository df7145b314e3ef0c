using System.IO.Compression;
using Swarmctl.Output;
using ZstdSharp;

namespace Swarmctl.Images;

/// <summary>The entries of an archive that only its manifest can identify, in a temporary file that has no name.</summary>
internal sealed class ArchiveSpool(string directory) : IDisposable
{
    private readonly Dictionary<string, (long Offset, long Length)> _entries = [];
    private FileStream? _file;

    public IEnumerable<string> Names => _entries.Keys;

    public bool Has(string name) => _entries.ContainsKey(name);

    public void Add(string name, Stream content)
    {
        try
        {
            _file ??= Create();
            long offset = _file.Position;
            content.CopyTo(_file, 256 * 1024);
            _entries[name] = (offset, _file.Position - offset);
        }
        catch (Exception e) when (e is (IOException and not EndOfStreamException) or UnauthorizedAccessException)
        {
            throw new UserException($"cannot write a temporary file in {directory}: {e.Message}; free some space, or set TMPDIR");
        }
    }

    /// <summary>The content of an entry that looks like JSON and is within the limit; otherwise null.</summary>
    public byte[]? ReadJson(string name, int maxBytes)
    {
        if (!_entries.TryGetValue(name, out (long Offset, long Length) entry) || entry.Length > maxBytes
            || new Slice(_file!, entry).ReadByte() is not ('{' or '['))
        {
            return null;
        }
        byte[] bytes = new byte[entry.Length];
        new Slice(_file!, entry).ReadExactly(bytes);
        return bytes;
    }

    /// <summary>Opens a layer, and decompresses it if necessary.</summary>
    public (Stream Content, long SizeBytes) OpenLayer(string name)
    {
        using Stream measured = Open(name);
        if (measured is Slice)
        {
            return (Open(name), _entries[name].Length);
        }
        long size = 0;
        byte[] buffer = new byte[64 * 1024];
        for (int count; (count = measured.Read(buffer)) > 0;)
        {
            size += count;
        }
        return (Open(name), size);
    }

    public void Dispose() => _file?.Dispose();

    private Stream Open(string name)
    {
        Span<byte> magic = stackalloc byte[4];
        int length = new Slice(_file!, _entries[name]).ReadAtLeast(magic, magic.Length, throwOnEndOfStream: false);
        var stored = new Slice(_file!, _entries[name]);
        return magic[..length] switch
        {
            [0x1F, 0x8B, 0x08, _] => new GZipStream(stored, CompressionMode.Decompress),
            [0x28, 0xB5, 0x2F, 0xFD] => new DecompressionStream(stored),
            _ => stored,
        };
    }

    private FileStream Create()
    {
        string path = Path.Combine(directory, $"swarmctl-push-{Guid.NewGuid():N}");
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.ReadWrite, BufferSize = 0 };
        if (OperatingSystem.IsWindows())
        {
            options.Options = FileOptions.DeleteOnClose;
            return new(path, options);
        }
        options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        var file = new FileStream(path, options);

        // A process that is killed leaves nothing behind.
        File.Delete(path);
        return file;
    }

    private sealed class Slice(FileStream file, (long Offset, long Length) entry) : ReadOnlyStream
    {
        private long _position;

        public override int Read(Span<byte> buffer)
        {
            int count = RandomAccess.Read(
                file.SafeFileHandle, buffer[..(int)Math.Min(buffer.Length, entry.Length - _position)], entry.Offset + _position);
            _position += count;
            return count;
        }
    }
}
