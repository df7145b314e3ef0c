using Skep.Router.Requests;

namespace Skep.Router.Balancing;

/// <summary>
/// An HTTP/1.1 connection to a task. A task may refuse an upload and close the connection, but HttpClient reads a response only after it
/// has sent the whole body. So once a write has failed, the rest of the body is skipped, and the response that has arrived is read.
/// </summary>
internal sealed class TaskStream(Stream inner) : AsyncStream
{
    private WatchedBody? _refused;

    public override bool CanRead => true;

    public override bool CanWrite => true;

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        inner.ReadAsync(buffer, cancellationToken);

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
        WatchedBody.Current is { } body ? UploadAsync(body, buffer, cancellationToken) : inner.WriteAsync(buffer, cancellationToken);

    public override Task FlushAsync(CancellationToken cancellationToken) => inner.FlushAsync(cancellationToken);

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            inner.Dispose();
        }
        base.Dispose(disposing);
    }

    private async ValueTask UploadAsync(WatchedBody body, ReadOnlyMemory<byte> buffer, CancellationToken ct)
    {
        try
        {
            await (_refused == body ? default : inner.WriteAsync(buffer, ct));
        }
        catch (IOException)
        {
            if (!body.TrySkipRest())
            {
                throw;
            }
            _refused = body;
        }
    }
}
