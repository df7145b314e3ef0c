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
    /// <summary>Creates an invoker on this handler. Disposing the handler closes its connection.</summary>
    public CallInvoker CreateInvoker()
    {
        var options = new GrpcChannelOptions { HttpHandler = this, MaxReceiveMessageSize = null };
        CallInvoker channel = GrpcChannel.ForAddress("http://localhost", options).CreateCallInvoker();
        return channel.Intercept(new CallFailures(channel));
    }

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        HttpResponseMessage response = await base.SendAsync(request, cancellationToken);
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
}
