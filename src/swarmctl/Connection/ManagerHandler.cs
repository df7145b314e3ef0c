using System.Net;
using System.Net.Http.Headers;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Grpc.Net.Client;

namespace Swarmctl.Connection;

/// <summary>Checks the HTTP headers of a manager's responses, below the gRPC channel.</summary>
/// <param name="stale">Called with the reason when a manager could not reach the leader and its response may be stale.</param>
internal sealed class ManagerHandler(HttpMessageHandler inner, Action<string> stale) : DelegatingHandler(inner)
{
    /// <summary>How long a read waits for its response to begin. That includes a login, for which sshd allows as much.</summary>
    public static readonly TimeSpan ReadTimeout = TimeSpan.FromMinutes(2);

    // A manager responds to these within seconds. Other calls may take as long as their work.
    private static readonly string[] Reads =
        ["/docker.swarmkit.v1.Control/Get", "/docker.swarmkit.v1.Control/List", "/skep.v1.Lists/", "/skep.v1.Plans/", "/skep.v1.Why/"];

    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>Creates an invoker on this handler. Disposing the handler closes its connection.</summary>
    public CallInvoker CreateInvoker()
    {
        var options = new GrpcChannelOptions { HttpHandler = this, MaxReceiveMessageSize = null };
        CallInvoker channel = GrpcChannel.ForAddress("http://localhost", options).CreateCallInvoker();
        return channel.Intercept(new CallFailures(channel));
    }

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        HttpResponseMessage response = await SendInTimeAsync(request, cancellationToken);
        if (response.StatusCode is not HttpStatusCode.OK and var status)
        {
            response.Dispose();
            throw new HttpRequestException($"the server at this socket is not a manager: it responded with HTTP status {(int)status}");
        }
        if (response.Headers.NonValidated.TryGetValues(Skep.Api.Calls.ResponseHeader.Stale, out HeaderStringValues reason))
        {
            stale(reason.ToString());
        }
        return response;
    }

    // The socket of a frozen manager still accepts connections.
    private async Task<HttpResponseMessage> SendInTimeAsync(HttpRequestMessage request, CancellationToken ct)
    {
        bool isRead = Reads.Any(start => request.RequestUri!.AbsolutePath.StartsWith(start, StringComparison.Ordinal));
        try
        {
            return await base.SendAsync(request, ct).WaitAsync(isRead ? ReadTimeout : Timeout.InfiniteTimeSpan, Time, ct);
        }
        catch (TimeoutException e)
        {
            throw new HttpRequestException(
                $"the manager has not responded within {ReadTimeout.TotalMinutes} minutes: check its swarmd, or use another manager", e);
        }
    }
}
