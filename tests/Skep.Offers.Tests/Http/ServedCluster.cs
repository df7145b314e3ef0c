using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using Grpc.Core;
using Microsoft.Extensions.Logging.Abstractions;
using Skep.Manager.Scheduling;
using Skep.Mesos;
using Skep.Offers.Http;
using Skep.Store;
using Skep.TestObjects;
using Skep.V1;
using Role = Skep.V1.Grant.Types.Role;

namespace Skep.Offers.Tests.Http;

/// <summary>The real loops and the real server on a store in memory with one node. Each user's password is the user's name.</summary>
public abstract class ServedCluster(bool asksForLogins) : IAsyncLifetime
{
    protected const string Scheduler = "/api/v1/scheduler";

    private readonly HttpClient _http = new(new SocketsHttpHandler { AllowAutoRedirect = false });
    private readonly List<IAsyncDisposable> _parts = [];

    protected ClusterStore Store { get; } = new(TimeProvider.System);

    protected OffersLeader Leader { get; set; } = new(IsSelf: true);

    protected int Port => _http.BaseAddress!.Port;

    protected bool HasRestrictedUsers { get; set; }

    public async ValueTask InitializeAsync()
    {
        await Store.UpdateAsync(tx => tx.Create(A.Node("n1")));
        (SharedFleet fleet, TimeProvider time, int port) = (new SharedFleet(), TimeProvider.System, Ports.Free());
        var options = new OffersOptions
        {
            ClusterId = "c",
            Listen = new(IPAddress.Loopback, port),
            Leader = () => Leader,
            LogIn = LogInAsync,
            HasRestrictedUsers = () => HasRestrictedUsers,
        };
        var scheduler = new Scheduler(Store, fleet, time, NullLogger<Scheduler>.Instance);

        // The site is told of an address beyond the loopback, though the server listens on the loopback.
        OffersOptions ofSite = asksForLogins ? options with { Listen = new(IPAddress.Any, port) } : options;
        var loop = new OffersLoop(
            Store, fleet, () => new(new() { Id = "m", Ip = 0, Port = 1 }, true, false, ofSite.RequiresLogin), time, NullLogger.Instance);
        var site = new MasterSite(loop, ofSite, new(ofSite, time, NullLogger.Instance), time);
        var server = new OffersServer(options, site, NullLoggerFactory.Instance);
        _parts.AddRange([loop, scheduler, server]);
        loop.Start();
        scheduler.Start();
        await server.StartAsync();
        _http.BaseAddress = new($"http://127.0.0.1:{port}");
        while ((await SendAsync("/state", login: "root")).StatusCode == HttpStatusCode.ServiceUnavailable)
        {
            await Task.Yield();
        }
    }

    public async ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        _http.Dispose();
        foreach (IAsyncDisposable part in _parts)
        {
            await part.DisposeAsync();
        }
    }

    protected static string SubscribeCall(string fields = "") =>
        """{"type":"SUBSCRIBE","subscribe":{"framework_info":{"user":"nobody","name":"n","failover_timeout":100""" + fields + "}}}";

    /// <summary>A POST of JSON, or a GET if there is no body.</summary>
    protected Task<HttpResponseMessage> SendAsync(
        string path, string? body = null, string? login = null, Action<HttpRequestMessage>? change = null)
    {
        var request = new HttpRequestMessage(body is null ? HttpMethod.Get : HttpMethod.Post, path)
        {
            Content = body is null ? null : new StringContent(body, Encoding.UTF8, "application/json"),
        };
        string? credentials = login?.Contains(':', StringComparison.Ordinal) == false ? $"{login}:{login}" : login;
        request.Headers.Authorization =
            credentials is null ? null : new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes(credentials)));
        change?.Invoke(request);
        return _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
    }

    protected async Task<int> StatusAsync(string path, string? body = null, string? login = null, Action<HttpRequestMessage>? change = null)
    {
        using HttpResponseMessage answer = await SendAsync(path, body, login, change);
        return (int)answer.StatusCode;
    }

    protected async Task<JsonNode> JsonAsync(string path, string? body = null, string? login = null) =>
        JsonNode.Parse(await (await SendAsync(path, body, login)).EnsureSuccessStatusCode().Content.ReadAsStringAsync())!;

    protected async Task<Subscription> SubscribeAsync(string path, string body, string? login = null)
    {
        HttpResponseMessage answer = (await SendAsync(path, body, login)).EnsureSuccessStatusCode();
        return new(answer, RecordIO.ReadAsync(await answer.Content.ReadAsStreamAsync()).GetAsyncEnumerator());
    }

    /// <summary>Subscribes the framework m-0000, and launches its task t with 1 CPU.</summary>
    protected async Task<Subscription> LaunchAsync(string role, string? login = null)
    {
        Subscription framework = await SubscribeAsync(Scheduler, SubscribeCall($",\"role\":\"{role}\""), login);
        JsonNode offer = (await framework.NextAsync("OFFERS"))["offers"]![0]!;
        string accept = $$$"""
            {"type":"ACCEPT","framework_id":{"value":"m-0000"},"accept":{"offer_ids":[{{{offer["id"]}}}],"operations":[{"type":"LAUNCH",
            "launch":{"task_infos":[{"name":"t","task_id":{"value":"t"},"agent_id":{"value":"n1"},"command":{"value":"true"},
            "resources":[{"name":"cpus","type":"SCALAR","scalar":{"value":1}}]}]}}]}}
            """;
        Assert.Equal(202, await StatusAsync(Scheduler, accept, login, framework.Sign));
        return framework;
    }

    private static Task<Person> LogInAsync(string name, string password, string address) => name != password
        ? throw new RpcException(new(StatusCode.Unauthenticated, "the name or the password is wrong"))
        : Task.FromResult(new Person
        {
            Name = name,
            Grants =
            {
                name switch
                {
                    "root" => new Grant { Role = Role.Administrator },
                    "viewer" => new Grant { Role = Role.Viewer },
                    _ => new Grant { Role = Role.Operator, Label = $"skep.role={name}" },
                },
            },
        });

    protected sealed record Subscription(HttpResponseMessage Answer, IAsyncEnumerator<byte[]> Records)
    {
        public void Sign(HttpRequestMessage request) => request.Headers.Add("Mesos-Stream-Id", Answer.Headers.GetValues("Mesos-Stream-Id"));

        /// <summary>The part of the next event of a type.</summary>
        public async Task<JsonNode> NextAsync(string type)
        {
            while (await Records.MoveNextAsync().AsTask().WaitAsync(TimeSpan.FromMinutes(1)))
            {
                if (JsonNode.Parse(Records.Current) is { } next && (string?)next["type"] == type)
                {
                    return next[type.ToLowerInvariant()] ?? next;
                }
            }
            throw new IOException($"the stream has ended without {type}");
        }
    }
}
