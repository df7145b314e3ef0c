using System.Net.Sockets;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Skep.EngineApi;
using Skep.Node.Listeners;

namespace Skep.Node.EngineSockets;

/// <summary>Serves the Engine API at one Unix socket. Each socket has its own limits, so tasks cannot lock the operator out.</summary>
internal sealed class EngineApiServer(WebApplication app, EngineApiHandler handler) : IAsyncDisposable
{
    private const int MaxConnections = 1_000;

    // Logs and events never end by themselves, so every stop waits this long if a client follows them.
    private static readonly TimeSpan StopTimeout = TimeSpan.FromMilliseconds(500);

    /// <summary>Listens at a path that is free, at first only for its owner.</summary>
    /// <param name="connections">Runs first for each connection; null for none.</param>
    /// <param name="requests">Runs first for each request; null for none.</param>
    /// <exception cref="IOException">The socket cannot be bound.</exception>
    public static async Task<EngineApiServer> StartAsync(
        string path,
        EngineApiOptions options,
        ILoggerFactory logs,
        Func<ConnectionDelegate, ConnectionDelegate>? connections = null,
        Func<RequestDelegate, RequestDelegate>? requests = null)
    {
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new());
        builder.Services.AddSingleton(logs);
        builder.Services.AddLogging();
        builder.WebHost.UseSockets(static sockets => sockets.CreateBoundListenSocket = ControlSocketFile.BindOwnerOnly);
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel =>
        {
            kestrel.AddServerHeader = false;
            kestrel.Limits.MaxConcurrentConnections = MaxConnections;
            kestrel.Limits.MaxConcurrentUpgradedConnections = MaxConnections;
            if (!options.IsReadOnly)
            {
                // Images and build contexts have any size, and a pager may pause a log for any time.
                kestrel.Limits.MaxRequestBodySize = null;
                kestrel.Limits.MinRequestBodyDataRate = null;
                kestrel.Limits.MinResponseDataRate = null;
            }
            kestrel.ListenUnixSocket(path, listen =>
            {
                listen.Protocols = HttpProtocols.Http1;

                // The read-only API has no half-closed connections, and a relay reports the end of its client by closing one direction.
                if (!options.IsReadOnly)
                {
                    listen.UseEngineApi();
                }
                listen.Use(connections ?? (static next => next));
            });
        });
        WebApplication app = builder.Build();
        var handler = new EngineApiHandler(options, logs.CreateLogger<EngineApiHandler>());
        app.Use(requests ?? (static next => next));
        app.Run(handler.HandleAsync);
        try
        {
            await app.StartAsync();
        }
        catch (Exception e) when (e is IOException or SocketException or AddressInUseException)
        {
            await app.DisposeAsync();
            handler.Dispose();
            throw new IOException($"cannot listen on {path}: {e.Message}", e);
        }
        return new EngineApiServer(app, handler);
    }

    public async ValueTask DisposeAsync()
    {
        using var timeout = new CancellationTokenSource(StopTimeout);
        await app.StopAsync(timeout.Token);
        await app.DisposeAsync();
        handler.Dispose();
    }
}
