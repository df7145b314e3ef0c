using System.Net;
using System.Net.Sockets;
using Skep.Linux;

namespace Skep.Agent.Executors.Docker;

/// <summary>
/// A request with a tar archive of unlimited length, on its own connection. An engine that fails, for example on a full disk, responds
/// and closes the connection without reading the rest. The HTTP client would report only the failed write; this returns the response.
/// </summary>
internal static class EngineUpload
{
    private const int MaxResponseBytes = 1024 * 1024;

    /// <param name="write">Writes the body. If it throws, the connection is closed, so the engine never gets a complete request.</param>
    public static async Task<HttpResponseMessage> PostAsync(
        string socket, Uri path, Func<Stream, CancellationToken, Task> write, CancellationToken ct)
    {
        using var closed = new CancellationTokenSource();
        var handler = new SocketsHttpHandler
        {
            UseProxy = false,
            ConnectCallback = async (_, token) => new Connection(await UnixSocket.ConnectAsync(socket, token), closed),
        };
        using var http = new HttpClient(handler)
        {
            BaseAddress = EngineTransport.Address,
            Timeout = Timeout.InfiniteTimeSpan,
            MaxResponseContentBufferSize = MaxResponseBytes,
        };
        using var body = new Body(write, closed.Token) { Headers = { ContentType = new("application/x-tar") } };
        return await http.PostAsync(path, body, ct);
    }

    private sealed class Connection(Socket socket, CancellationTokenSource closed) : NetworkStream(socket, ownsSocket: true)
    {
        public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            try
            {
                await base.WriteAsync(buffer, cancellationToken);
            }
            catch (IOException) when (!cancellationToken.IsCancellationRequested)
            {
                // If there is no response either, reading it fails.
                await closed.CancelAsync();
            }
        }
    }

    private sealed class Body(Func<Stream, CancellationToken, Task> write, CancellationToken closed) : HttpContent
    {
        protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) =>
            SerializeToStreamAsync(stream, context, CancellationToken.None);

        protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context, CancellationToken cancellationToken)
        {
            using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, closed);
            try
            {
                await write(stream, either.Token);
            }
            catch (OperationCanceledException) when (closed.IsCancellationRequested)
            {
                // The response says why.
            }
        }

        protected override bool TryComputeLength(out long length)
        {
            length = 0;
            return false;
        }
    }
}
