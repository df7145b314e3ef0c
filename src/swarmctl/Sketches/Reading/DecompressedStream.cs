using System.IO.Compression;
using ZstdSharp;
using ZstdSharp.Unsafe;
using Swarmctl.Output;

namespace Swarmctl.Sketches.Reading;

/// <summary>Decompresses a stream while it is read. Several members, or frames, in a row form one text.</summary>
internal sealed class DecompressedStream : ReadOnlyStream
{
    private readonly Stream _inner;
    private readonly string _kind;

    private DecompressedStream(Stream inner, string kind) => (_inner, _kind) = (inner, kind);

    public static DecompressedStream OfGzip(Stream compressed)
    {
        // Without this switch, .NET accepts a truncated file.
        AppContext.SetSwitch("System.IO.Compression.UseStrictValidation", true);
        return new DecompressedStream(new GZipStream(compressed, CompressionMode.Decompress), "gzip");
    }

    public static DecompressedStream OfZstandard(Stream compressed) => new(new DecompressionStream(compressed, leaveOpen: false), "zstd");

    public override int Read(Span<byte> buffer)
    {
        try
        {
            return _inner.Read(buffer);
        }
        catch (ZstdException e) when (e.Code == ZSTD_ErrorCode.ZSTD_error_frameParameter_windowTooLarge)
        {
            throw new UserException(
                "the zstd file was made with a window of more than 128 MiB: read it with `zstd -dc --long=31 FILE | swarmctl sketch …`");
        }
        catch (Exception e) when (e is InvalidDataException or EndOfStreamException or ZstdException)
        {
            throw new UserException(
                $"the {_kind} file is truncated or corrupt ({e.Message}): fetch it again, or read the intact part with `{_kind} -dc FILE "
                + "2>/dev/null | swarmctl sketch …`");
        }
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            _inner.Dispose();
        }
        base.Dispose(disposing);
    }
}
