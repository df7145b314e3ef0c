using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using System.Threading.Channels;
using Docker.Swarmkit.V1;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Skep.Agent.Executors;
using Skep.Agent.Executors.Docker;
using Skep.Api;

namespace Skep.Agent.Tests.Executors.Docker;

/// <summary>
/// An engine without containers: it keeps their states, writes down what it is asked, and is as slow, forgetful or poor in
/// features as a test wants it.
/// </summary>
internal sealed class FakeEngine : IAsyncDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("skep-engine-").FullName;
    private readonly string _version;
    private readonly Channel<string> _events = Channel.CreateUnbounded<string>();
    private readonly ConcurrentQueue<string> _asked = [];
    private readonly List<DockerExecutor> _lives = [];
    private WebApplication? _server;

    private FakeEngine(string version) => _version = version;

    /// <summary>What was asked that changes something, in order: method, path below the container, and query.</summary>
    public IReadOnlyList<string> Asked => [.. _asked];

    /// <summary>Inspected containers by name.</summary>
    public ConcurrentDictionary<string, JsonObject> Containers { get; } = new(StringComparer.Ordinal);

    /// <summary>What it warns of when it makes a container.</summary>
    public string[] Warnings { get; set; } = [];

    /// <summary>The version of Podman that it claims to be; null for Docker.</summary>
    public string? Podman { get; set; }

    /// <summary>Changes what it makes of a request.</summary>
    public Action<JsonObject> Making { get; set; } = _ => { };

    /// <summary>The path suffix of requests that it executes but whose response is lost.</summary>
    public string? LosesAnswersTo { get; set; }

    /// <summary>If false, it rejects requests for events.</summary>
    public bool HasEvents { get; set; } = true;

    /// <summary>Awaited before each request.</summary>
    public Task Frozen { get; set; } = Task.CompletedTask;

    /// <summary>Awaited before a container is stopped, with its name.</summary>
    public Func<string, Task> Stopping { get; set; } = _ => Task.CompletedTask;

    /// <summary>Completes with the query of the first request for events.</summary>
    public TaskCompletionSource<string> EventsAsked { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public static async Task<FakeEngine> StartAsync(string version = "1.41")
    {
        var engine = new FakeEngine(version);
        await engine.ServeAsync();
        return engine;
    }

    /// <summary>A node's executor on this engine; each is another life of the same node.</summary>
    public IExecutor NewLife(TimeProvider? time = null)
    {
        var life = new DockerExecutor(
            new() { Socket = Path.Combine(_directory, "engine.sock"), StateDirectory = _directory, Time = time ?? TimeProvider.System },
            NullLogger<DockerExecutor>.Instance);
        _lives.Add(life);
        return life;
    }

    /// <summary>Ends a node's life as a restart does, whatever it is about.</summary>
    public async Task EndLifeAsync(IExecutor life)
    {
        _lives.Remove((DockerExecutor)life);
        await life.DisposeAsync();
    }

    /// <summary>The container ends by itself.</summary>
    public void End(SwarmTask task, int exitCode) => End(ObjectNames.Of(task), exitCode);

    /// <summary>Tells of something that happened, in whatever words.</summary>
    public void Say(string json) => _events.Writer.TryWrite(json);

    public async ValueTask DisposeAsync()
    {
        foreach (DockerExecutor life in _lives)
        {
            await life.DisposeAsync();
        }

        _events.Writer.TryComplete();
        await _server!.DisposeAsync();
        Directory.Delete(_directory, recursive: true);
    }

    private void End(string name, int exitCode)
    {
        var state = (JsonObject)Containers[name]["State"]!;
        (state["Status"], state["Running"], state["ExitCode"]) = ("exited", false, exitCode);
    }

    private async Task ServeAsync()
    {
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(k => k.ListenUnixSocket(Path.Combine(_directory, "engine.sock")));
        builder.Services.AddRoutingCore();
        WebApplication server = _server = builder.Build();
        server.Use(async (context, next) =>
        {
            await Frozen;
            if (LosesAnswersTo is { } path && context.Request.Path.Value!.EndsWith(path, StringComparison.Ordinal))
            {
                context.Response.Body = Stream.Null;
                await next(context);
                context.Abort();
                return;
            }

            await next(context);
        });
        server.UseRouting();
        string at = "/v" + _version;
        server.MapGet("/version", () => Json(Podman is null
            ? $$"""{"ApiVersion":"{{_version}}","MinAPIVersion":"1.12"}"""
            : $$"""{"ApiVersion":"{{_version}}","Version":"{{Podman}}","Components":[{"Name":"Podman Engine"}]}"""));
        server.MapGet(at + "/events", EventsAsync);
        server.MapPost(at + "/images/create", () => Note("pull", Json("{}")));
        server.MapPost(at + "/containers/create", CreateAsync);
        server.MapGet(at + "/containers/json", () => Json(new JsonArray([.. Containers.Values.Select(c =>
            new JsonObject { ["Id"] = c["Id"]!.DeepClone(), ["Labels"] = c["Config"]!["Labels"]!.DeepClone() })]).ToJsonString()));
        server.MapGet(at + "/containers/{name}/json", (string name) =>
            Containers.TryGetValue(name, out JsonObject? container) ? Json(container.ToJsonString()) : Results.NotFound());
        server.MapPost(at + "/containers/{name}/start", (string name) =>
        {
            var state = (JsonObject)Containers[name]["State"]!;
            (state["Status"], state["Running"], state["StartedAt"]) = ("running", true, "2026-01-02T03:04:05.678Z");
            return Note("start", Results.StatusCode(204));
        });
        server.MapPost(at + "/containers/{name}/stop", async (string name, HttpRequest request) =>
        {
            _asked.Enqueue("stop" + request.QueryString);
            await Stopping(name);
            End(name, 143);
            return Results.StatusCode(204);
        });
        server.MapPost(at + "/containers/{name}/kill", (string name, HttpRequest request) =>
        {
            End(name, 137);
            return Note("kill" + request.QueryString, Results.StatusCode(204));
        });
        server.MapDelete(
            at + "/containers/{name}", (string name) => Note("remove", Results.StatusCode(Containers.TryRemove(name, out _) ? 204 : 404)));
        server.MapGet(at + "/networks", () => Json("[]"));
        server.MapFallback(() => Results.NotFound());
        await server.StartAsync(TestContext.Current.CancellationToken);
    }

    private async Task<IResult> CreateAsync(HttpRequest request)
    {
        string name = request.Query["name"].ToString();
        var config = (JsonObject)(await JsonNode.ParseAsync(request.Body))!;
        JsonNode host = config["HostConfig"]!.DeepClone();
        var container = new JsonObject
        {
            ["Id"] = name,
            ["State"] = new JsonObject
            {
                ["Status"] = "created",
                ["Running"] = false,
                ["StartedAt"] = "0001-01-01T00:00:00Z",
                ["ExitCode"] = 0,
            },
            ["Config"] = config,
            ["HostConfig"] = host,
            ["Mounts"] = new JsonArray([.. (host["Mounts"]?.AsArray() ?? []).Select(static mount => new JsonObject
            {
                ["Name"] = mount!["Source"]?.DeepClone(),
                ["Destination"] = mount["Target"]!.DeepClone(),
                ["RW"] = mount["ReadOnly"]?.GetValue<bool>() != true,
            })]),
        };
        Making(container);
        return Note("create", Containers.TryAdd(name, container)
            ? Json($$"""{"Id":"{{name}}","Warnings":{{new JsonArray([.. Warnings.Select(w => (JsonNode)w)]).ToJsonString()}}}""", 201)
            : Json("""{"message":"the name is in use"}""", 409));
    }

    private async Task EventsAsync(HttpContext context)
    {
        // It has only the events of containers, which are asked for by their label.
        string filters = context.Request.Query["filters"].ToString();
        if (!filters.Contains("label", StringComparison.Ordinal))
        {
            context.Response.StatusCode = StatusCodes.Status400BadRequest;
            return;
        }

        EventsAsked.TrySetResult(filters);
        if (!HasEvents)
        {
            context.Response.StatusCode = StatusCodes.Status501NotImplemented;
            return;
        }

        await context.Response.StartAsync();
        await foreach (string line in _events.Reader.ReadAllAsync(context.RequestAborted))
        {
            await context.Response.WriteAsync(line + "\n");
            await context.Response.Body.FlushAsync();
        }
    }

    private IResult Note(string what, IResult answer)
    {
        _asked.Enqueue(what);
        return answer;
    }

    private static IResult Json(string text, int statusCode = 200) => Results.Text(text, "application/json", statusCode: statusCode);
}
