using System.Collections.Concurrent;
using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace Swarmctl.Tests.Support;

/// <summary>A registry on the loopback, with plain HTTP, whose responses a test writes.</summary>
internal sealed class FakeRegistry : IAsyncDisposable
{
    private WebApplication? _server;

    /// <summary>Its host and port, as in image names.</summary>
    public string Domain => new Uri(_server!.Urls.Single()).Authority;

    /// <summary>The method and path of each request.</summary>
    public ConcurrentQueue<string> Requests { get; } = [];

    public Func<HttpRequest, HttpResponse, Task> Respond { get; set; } = static (_, _) => Task.CompletedTask;

    public async Task StartAsync()
    {
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(static o => o.Listen(IPAddress.Loopback, 0));
        _server = builder.Build();
        _server.Run(context =>
        {
            Requests.Enqueue($"{context.Request.Method} {context.Request.Path}");
            return Respond(context.Request, context.Response);
        });
        await _server.StartAsync();
    }

    public ValueTask DisposeAsync() => _server?.DisposeAsync() ?? ValueTask.CompletedTask;
}
