using System.Net;
using System.Text.Json.Nodes;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Skep.Api;
using Skep.EngineApi.Engine;
using Skep.EngineApi.Events;
using Skep.EngineApi.Http;
using Skep.EngineApi.Swarm;

namespace Skep.EngineApi;

/// <summary>Serves Docker's Engine API. Its listener needs <see cref="EngineApiListener.UseEngineApi"/>.</summary>
public sealed class EngineApiHandler : IDisposable
{
    private readonly EngineApiOptions _options;
    private readonly ILogger _logger;
    private readonly LocalEngine _engine;
    private readonly EventRecorder _events;
    private readonly Routes _routes;

    /// <summary>Creates a handler, which records the cluster's events until it is disposed.</summary>
    public EngineApiHandler(EngineApiOptions options, ILogger logger)
    {
        _options = options;
        _logger = logger;
        _engine = new(options.IsReadOnly ? null : options.Engine, options.Time, logger);
        _events = new(options.Manager, options.Time, logger);
        _routes = new(options, _engine, new SystemRoutes(_engine, options.NodeId), new EventRoutes(_events, _engine, options.Time));
    }

    public async Task HandleAsync(HttpContext context)
    {
        SetHeaders(context.Response);
        try
        {
            using var request = new ApiRequest(context, _options.Manager(), _options.IsReadOnly);
            await _routes.ServeAsync(request);
        }
        catch (Exception e) when (context.RequestAborted.IsCancellationRequested && e is (OperationCanceledException or RpcException))
        {
            // The client has disconnected.
        }
        catch (Exception e)
        {
            await FailAsync(context, e);
        }
    }

    public void Dispose()
    {
        _events.Dispose();
        _engine.Dispose();
        _routes.Dispose();
    }

    private static void SetHeaders(HttpResponse response)
    {
        response.Headers["Api-Version"] = ApiVersion.Max.ToString();
        response.Headers["Docker-Experimental"] = "false";
        response.Headers["Ostype"] = "linux";
        response.Headers.Server = $"Skep/{SkepMark.Version} (linux)";
    }

    private async Task FailAsync(HttpContext context, Exception e)
    {
        var error = ApiException.From(e);
        if (error is null && !context.RequestAborted.IsCancellationRequested)
        {
            _logger.RequestFailed(e, context.Request.Method, context.Request.Path.ToUriComponent());
        }
        if (context.Response.HasStarted)
        {
            // The client must not mistake a partial response for a complete one.
            context.Abort();
            return;
        }
        error ??= new(HttpStatusCode.InternalServerError, "internal error; see the log of swarmd");
        context.Response.Clear();
        SetHeaders(context.Response);
        await JsonResponse.WriteAsync(context.Response, error.Status, new JsonObject { ["message"] = error.Message });
    }
}
