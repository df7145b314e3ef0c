using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.Json.Nodes;
using Grpc.Net.Client;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Skep.Access.Accounts;
using Skep.Access.Admission;
using Skep.Access.Auditing;
using Skep.Store;
using Skep.V1;
using Skep.WebConsole.OpenId;
using Skep.WebConsole.Web;

namespace Skep.WebConsole.Tests.Support;

/// <summary>A console on the loopback, with the real logins, roles and audit log behind a control socket.</summary>
public abstract class TestConsole : IAsyncLifetime
{
    protected const string Password = "correct horse";
    protected const string OtherConsole = "https://manager-2.test:8443";

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("skep-console-");
    private WebApplication _manager = null!;
    private WebServer _server = null!;

    protected TestConsole()
    {
        Store = new ClusterStore(Time);
        var passwords = new Passwords(Time, NullLogger<Passwords>.Instance, iterations: 10);
        Audit = new AuditService(Store, Time, NullLogger<AuditService>.Instance);
        var sync = new UserSync(Store, new FakeStreams(), Time, NullLogger<UserSync>.Instance);
        Users = new ClusterUsers(passwords, sync);
        People = new PeopleService(Store, sync);
        Logins = new LoginsService(Users, Store, passwords, Audit, Time);
    }

    internal HeldClock Time { get; } = new();

    internal EchoTasks Tasks { get; } = new();

    protected HttpClient Http { get; } = new(new SocketsHttpHandler { UseProxy = false });

    protected ClusterStore Store { get; }

    protected AuditService Audit { get; }

    protected ClusterUsers Users { get; }

    protected PeopleService People { get; }

    protected LoginsService Logins { get; }

    protected UserGateway Gateway { get; private set; } = null!;

    protected GrpcChannel ControlSocket { get; private set; } = null!;

    protected IPEndPoint Address { get; private set; } = null!;

    protected bool HasLeader { get; set; } = true;

    protected IPNetwork[] TrustedProxies { get; init; } = [];

    protected OpenIdOptions? OpenId { get; set; }

    public virtual async ValueTask InitializeAsync()
    {
        string socket = Path.Combine(_directory.FullName, "control.sock");
        await StartManagerAsync(socket);
        Gateway = new UserGateway(Store, _ => Task.FromResult(HasLeader), socket, Time, NullLogger<UserGateway>.Instance);
        ControlSocket = ManagerConnection.Open(socket);
        var manager = new ConsoleManager("manager-1", Gateway, static () => [OtherConsole]) { HasLeader = () => HasLeader };

        // A socket that is bound and does not listen keeps the port from others, and lets the server take it.
        using var reserved = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        reserved.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        Address = (IPEndPoint)reserved.LocalEndPoint!;
        var options = new ConsoleOptions { Listen = Address, Url = $"http://{Address}", Hosts = ["manager-1"], OpenId = OpenId };
        Http.BaseAddress = new Uri(options.Url);
        _server = new WebServer(manager, options with { TrustedProxies = TrustedProxies }, Time, NullLoggerFactory.Instance);
        await _server.StartAsync();
    }

    public virtual async ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        Http.Dispose();
        await _server.DisposeAsync();
        Gateway.Dispose();
        ControlSocket.Dispose();
        await _manager.DisposeAsync();
        _directory.Delete(recursive: true);
    }

    /// <summary>Adds a user, and returns the token of a session.</summary>
    protected async Task<string> UserAsync(string name, string grant = "administrator+shell")
    {
        await Users.Put(new() { Name = name, Password = Password, IsNew = true }, CallOf.ControlSocket);
        await GrantAsync(name, grant);
        return (await LogInAsync(name, Password))["token"];
    }

    protected Task GrantAsync(string name, string grant) =>
        People.SetRole(new() { Name = name, Grant = Grants.Parse(grant) }, CallOf.ControlSocket);

    internal Task<Reply> LogInAsync(string name = "", string password = "", string link = "") =>
        PostAsync("", "Logins/LogIn", new LogInRequest { Name = name, Password = password, Link = link }.ToString());

    internal async Task<Reply> PostAsync(string token, string method, string json = "{}", Action<HttpRequestMessage>? change = null)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, $"/api/v1/{method}");
        request.Content = new StringContent(json, Encoding.UTF8, "application/json");
        request.Headers.Authorization = new("Bearer", token);
        change?.Invoke(request);
        using HttpResponseMessage response = await Http.SendAsync(request);
        return new Reply(response.StatusCode, JsonNode.Parse(await response.Content.ReadAsStringAsync())!);
    }

    private Task StartManagerAsync(string socket)
    {
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new());
        builder.Services.AddRoutingCore().AddSingleton(Audit).AddSingleton(Users).AddSingleton(People).AddSingleton(Logins)
            .AddSingleton(Tasks).AddSingleton(new TokensService(Store, Time)).AddSingleton(new CallInterceptor(Store, Audit, Time))
            .AddGrpc(static grpc => grpc.Interceptors.Add<CallInterceptor>());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(k => k.ListenUnixSocket(socket, static l => l.Protocols = HttpProtocols.Http2));
        _manager = builder.Build();
        _manager.Use((http, next) =>
        {
            GatewayHeaders.Screen(http.Request.Headers, isForwardedByManager: false);
            return next(http);
        });
        _manager.MapGrpcService<AuditService>();
        _manager.MapGrpcService<ClusterUsers>();
        _manager.MapGrpcService<PeopleService>();
        _manager.MapGrpcService<LoginsService>();
        _manager.MapGrpcService<TokensService>();
        _manager.MapGrpcService<EchoTasks>();
        return _manager.StartAsync();
    }
}

/// <summary>An answer of the REST API.</summary>
internal sealed record Reply(HttpStatusCode Status, JsonNode Body)
{
    public string this[string member] => Body[member]?.ToString() ?? throw new KeyNotFoundException($"no {member} in {Body}");

    public void IsOk() => Assert.True(Status == HttpStatusCode.OK, Body.ToString());

    public void Is(HttpStatusCode status, string words)
    {
        Assert.Contains(words, this["message"]);
        Assert.Equal(status, Status);
    }
}
