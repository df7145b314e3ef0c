using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Skep.Router.Tests.Support;

/// <summary>A web server that stands for a task. By default, its response describes the request.</summary>
internal sealed class TestTask : IAsyncDisposable
{
    private readonly WebApplication _app;
    private ListenOptions? _listener;
    private int _connections;
    private bool _isDisposed;

    public TestTask(string id, RequestDelegate? handler, HttpProtocols protocols)
    {
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel =>
        {
            kestrel.AddServerHeader = false;
            kestrel.Limits.MaxRequestBodySize = null;
            kestrel.Limits.MinRequestBodyDataRate = null;
            kestrel.RequestHeaderEncodingSelector = kestrel.ResponseHeaderEncodingSelector = static _ => Encoding.Latin1;
            kestrel.Listen(IPAddress.Loopback, 0, listen =>
            {
                (_listener, listen.Protocols) = (listen, protocols);
                listen.Use(next => async connection =>
                {
                    Interlocked.Increment(ref _connections);
                    await next(connection);
                    Interlocked.Decrement(ref _connections);
                });
            });
        });
        _app = builder.Build();
        _app.UseWebSockets();
        _app.Run(http =>
        {
            http.Response.Headers["Task"] = id;
            return handler is null || HttpMethods.IsOptions(http.Request.Method) ? DescribeAsync(http) : handler(http);
        });
    }

    public IPEndPoint Address => _listener!.IPEndPoint!;

    public int Connections => _connections;

    public static async Task DescribeAsync(HttpContext http)
    {
        http.Response.Headers["Target"] = http.Features.Get<IHttpRequestFeature>()!.RawTarget;
        http.Response.Headers["Protocol"] = http.Request.Protocol;
        foreach ((string name, Microsoft.Extensions.Primitives.StringValues values) in http.Request.Headers)
        {
            http.Response.Headers[$"Seen-{name}"] = values;
        }
        string body = await new StreamReader(http.Request.Body).ReadToEndAsync();
        http.Response.ContentLength = body.Length;
        await http.Response.WriteAsync(body);
    }

    public Task StartAsync() => _app.StartAsync();

    public async ValueTask DisposeAsync()
    {
        if (!Interlocked.Exchange(ref _isDisposed, true))
        {
            await _app.StopAsync(new CancellationToken(canceled: true));
            await _app.DisposeAsync();
        }
    }
}
