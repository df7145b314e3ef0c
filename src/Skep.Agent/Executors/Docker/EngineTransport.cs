using System.Net.Sockets;
using Docker.DotNet.Handler.Abstractions;
using Microsoft.Extensions.Logging;
using Skep.Linux;

namespace Skep.Agent.Executors.Docker;

/// <summary>HTTP over the engine's unix socket, with reused connections.</summary>
internal sealed class EngineTransport(string socketPath) : IDockerHandlerFactory<EngineTransport.None>
{
    /// <summary>The host name in requests, which the engine ignores.</summary>
    public static readonly Uri Address = new("http://engine");

    public HttpMessageHandler CreateHandler() => new SendOnce(new SocketsHttpHandler
    {
        UseProxy = false,
        PooledConnectionIdleTimeout = TimeSpan.FromSeconds(30),
        ConnectCallback = async (_, ct) => new NetworkStream(await UnixSocket.ConnectAsync(socketPath, ct), ownsSocket: true),
    });

    public ResolvedTransport CreateHandler(ResolvedClientOptions clientOptions, ILogger logger) => new(CreateHandler(), Address);

    public ResolvedTransport CreateHandler(None transportOptions, ResolvedClientOptions clientOptions, ILogger logger) =>
        CreateHandler(clientOptions, logger);

    public Task<WriteClosableStream> HijackStreamAsync(HttpContent content) =>
        throw new NotSupportedException("connection hijacking is not supported by this transport");

    /// <summary>This transport has no settings.</summary>
    internal sealed record None;

    /// <summary>
    /// Prevents the HTTP client from repeating a request if the connection ends without a response, because the engine may have executed
    /// it. The client repeats requests without a body, so an empty body is added.
    /// </summary>
    private sealed class SendOnce(HttpMessageHandler inner) : DelegatingHandler(inner)
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            if (request.Method != HttpMethod.Get && request.Method != HttpMethod.Head)
            {
                request.Content ??= new ByteArrayContent([]);
            }

            return base.SendAsync(request, cancellationToken);
        }
    }
}
