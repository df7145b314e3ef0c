namespace Swarmctl.Connection;

/// <summary>
/// A connection that starts in plaintext and changes to TLS if the server wants that. An HTTP/2 server sends its settings before it
/// processes a request. So if the connection ends before any byte, or with a TLS alert, the server has processed nothing, and this sends
/// the same bytes again with TLS. The caller does not notice.
/// </summary>
/// <param name="plain">The plaintext connection.</param>
/// <param name="secure">Opens a new connection with TLS.</param>
internal sealed class OpeningStream(Stream plain, Func<CancellationToken, Task<Stream>> secure) : Stream
{
    private const byte TlsAlert = 0x15;

    private readonly SemaphoreSlim _writing = new(1);
    private Stream _inner = plain;

    /// <summary>The bytes sent before the first response; null after it. HTTP/2 allows a client 64 KiB of data until then.</summary>
    private MemoryStream? _sent = new();

    public override bool CanRead => true;

    public override bool CanSeek => false;

    public override bool CanWrite => true;

    public override long Length => throw new NotSupportedException();

    public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        _sent is null || buffer.IsEmpty ? _inner.ReadAsync(buffer, cancellationToken) : ReadFirstAsync(buffer, cancellationToken);

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
        _sent is null ? _inner.WriteAsync(buffer, cancellationToken) : WriteFirstAsync(buffer, cancellationToken);

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override Task FlushAsync(CancellationToken cancellationToken) => _inner.FlushAsync(cancellationToken);

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override void Flush() => _inner.Flush();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            _inner.Dispose();
            _writing.Dispose();
        }
        base.Dispose(disposing);
    }

    private async ValueTask<int> ReadFirstAsync(Memory<byte> buffer, CancellationToken ct)
    {
        int count;
        try
        {
            count = await _inner.ReadAsync(buffer, ct);
        }
        catch (IOException)
        {
            count = 0;
        }
        if (count == 0 || buffer.Span[0] == TlsAlert)
        {
            await SecureAsync(ct);
            return await _inner.ReadAsync(buffer, ct);
        }
        _sent = null;
        return count;
    }

    private async ValueTask WriteFirstAsync(ReadOnlyMemory<byte> buffer, CancellationToken ct)
    {
        await _writing.WaitAsync(ct);
        try
        {
            _sent?.Write(buffer.Span);
            await _inner.WriteAsync(buffer, ct);
        }
        catch (IOException) when (_sent is not null)
        {
            // The server has closed the connection. The reader notices it, and sends these bytes again.
        }
        finally
        {
            _writing.Release();
        }
    }

    private async Task SecureAsync(CancellationToken ct)
    {
        await _writing.WaitAsync(ct);
        try
        {
            Stream secured = await secure(ct);
            await _inner.DisposeAsync();
            _inner = secured;
            await secured.WriteAsync(_sent!.GetBuffer().AsMemory(0, (int)_sent.Length), ct);
            _sent = null;
        }
        finally
        {
            _writing.Release();
        }
    }
}
