using System.Net;
using System.Net.WebSockets;
using Docker.Swarmkit.V1;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Skep.Access;
using Skep.Access.Accounts;
using Skep.Access.Admission;
using Skep.Access.Calls;
using Skep.Api;
using Skep.Api.Calls;
using Skep.V1;
using Skep.WebConsole.Sockets;

namespace Skep.WebConsole.Web;

/// <summary>Serves the requests below <c>/api/v1</c>.</summary>
internal sealed class ApiEndpoints(ConsoleManager manager, UserGateway gateway, AnonymousConnections anonymous, TimeProvider time)
{
    private const string Bearer = "Bearer ";

    private static readonly TimeSpan PingPeriod = TimeSpan.FromSeconds(30);

    /// <summary>Whether a request comes through <c>swarmctl console</c>.</summary>
    public static bool IsTunnelled(HttpContext http) => http.Connection.RemoteIpAddress is null;

    public static Task ListMethodsAsync(HttpContext http) => HttpJson.SendAsync(
        http,
        static json =>
        {
            foreach (ApiMethod method in CallCatalogue.All.Where(static m => m.Needs is not null))
            {
                json.WriteStartObject(method.Name);
                json.WriteString("needs", method.Needs);
                json.WriteString("request", method.Descriptor.InputType.FullName);
                json.WriteString("answer", method.Descriptor.OutputType.FullName);
                json.WriteBoolean("is_stream", method.Descriptor.IsServerStreaming);
                json.WriteBoolean("is_audited", method.Rule.IsAudited);
                json.WriteEndObject();
            }
        },
        http.RequestAborted);

    public async Task CallAsync(HttpContext http, ApiMethod method, CancellationToken ct)
    {
        if (method.IsLogIn)
        {
            var login = (LogInRequest)method.ParseRequest(await HttpJson.ReadAsync(http, ApiJson.LargestLoginBytes));
            await HttpJson.SendAsync(http, await gateway.LogInAsync(login, ClientOf(http), ct));
            return;
        }
        var credentials = new Credentials(TokenOf(http), ClientOf(http));
        using IDisposable place = await gateway.EnterAsync(credentials, ct);
        anonymous.Trust(http);
        IMessage request = method.ParseRequest(await HttpJson.ReadAsync(http, ApiJson.LargestRequestBytes));
        if (method.Descriptor.IsClientStreaming)
        {
            throw Refusal.Invalid($"{method.Name} has a streaming request: call it over the WebSocket /api/v1/socket");
        }
        if (method.Descriptor.IsServerStreaming)
        {
            http.Response.ContentType = "application/x-ndjson";
            await gateway.StreamAsync(method, request, AsyncEnumerable.Empty<IMessage>(), SendLineAsync, credentials, ct);
            return;
        }
        CallResponse response = await gateway.CallAsync(method, request, credentials, ct);
        http.Response.Headers[ResponseHeader.Stale] = response.Stale;
        await HttpJson.SendAsync(http, response.Message);

        Task SendLineAsync(IMessage message, CancellationToken ending) =>
            HttpJson.SendAsync(http, json => json.WriteMessage("message", message), ending);
    }

    /// <summary>Serves a call of <c>swarmctl --socket https://…</c>.</summary>
    /// <param name="service">With its package.</param>
    public async Task CallGrpcAsync(HttpContext http, string service, string name, CancellationToken ct)
    {
        var call = new GrpcWebCall(http);
        try
        {
            ApiMethod method = CallCatalogue.Find($"/{service}/{name}") is { IsLogIn: false } known
                ? known
                : throw Refusal.Of(StatusCode.Unimplemented, "this manager does not serve the method: upgrade it");
            var credentials = new Credentials(TokenOf(http), ClientOf(http));
            using IDisposable place = await gateway.EnterAsync(credentials, ct);
            anonymous.Trust(http);
            await call.RunAsync(gateway, method, credentials, ct);
            await call.EndAsync(Status.DefaultSuccess, ct);
        }
        catch (RpcException e)
        {
            await call.EndAsync(e.Status, ct);
        }
    }

    public async Task ServeSocketAsync(HttpContext http, CancellationToken ct)
    {
        if (!http.WebSockets.IsWebSocketRequest)
        {
            throw Refusal.Invalid("expected a WebSocket here; a proxy must forward the headers Upgrade and Connection");
        }
        var pings = new WebSocketAcceptContext { KeepAliveInterval = PingPeriod, KeepAliveTimeout = PingPeriod };
        using WebSocket accepted = await http.WebSockets.AcceptWebSocketAsync(pings);
        using var socket = new ApiSocket(accepted, gateway, time);
        await socket.RunAsync(ClientOf(http), Hello, () => anonymous.Trust(http), ct);

        ConsoleHello Hello() => new()
        {
            Manager = manager.Name,
            ClusterName = manager.ClusterName,
            Version = SkepMark.Version,
            OtherConsoles = { IsTunnelled(http) ? [] : manager.OtherConsoles() },
        };
    }

    private static string TokenOf(HttpContext http) =>
        http.Request.Headers.Authorization.ToString() is var header && header.StartsWith(Bearer, StringComparison.OrdinalIgnoreCase)
            ? header[Bearer.Length..].Trim()
            : "";

    private static LoginClient ClientOf(HttpContext http) => new()
    {
        UserAgent = LogText.Printable(http.Request.Headers.UserAgent.ToString()),
        Address = http.Connection.RemoteIpAddress switch
        {
            null => http.Features.Get<TunnelClient>()!.Address,

            // A program on this machine can choose among millions of loopback addresses.
            var address when IPAddress.IsLoopback(address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address) => "127.0.0.1",
            { IsIPv4MappedToIPv6: true } address => address.MapToIPv4().ToString(),
            var address => address.ToString(),
        },
    };
}
