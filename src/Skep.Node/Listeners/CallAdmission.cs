using System.Security.Cryptography.X509Certificates;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Skep.Api.Calls;
using Skep.Identity;
using Skep.Identity.Authorization;
using Skep.Identity.Certificates;

namespace Skep.Node.Listeners;

/// <summary>
/// Decides once on every call, before a service sees it or it is handed on to the leader: calls on the control socket run as
/// the node itself, calls on the remote port as what their certificate says. A removed node's open calls are ended.
/// Every call that a node makes as a node, and not on behalf of a user, is reported to <c>heard</c> as a sign of life.
/// </summary>
internal sealed class CallAdmission(
    NodeIdentitySource identity, Func<ClusterMembership> cluster, ActiveStreams streams, Action<string> heard)
{
    /// <summary>Lets a call in, and notes the caller where services find it.</summary>
    /// <param name="http">The call.</param>
    /// <returns>The caller, and what is to be disposed when the call ends; both null where the control socket was called.</returns>
    /// <exception cref="RpcException">PermissionDenied: this caller may not make this call.</exception>
    public (CallerIdentity? Caller, IDisposable? Open) Admit(HttpContext http)
    {
        if (http.Features.Get<ControlSocketFeature>() is not null)
        {
            http.Items[CallerIdentity.UserStateKey] = CallerIdentity.Local(identity.Current);
            return (null, null);
        }
        var headers = new Metadata();
        foreach (string name in ForwardedCertificate.HeaderNames)
        {
            foreach (string? value in http.Request.Headers[name])
            {
                headers.Add(name, value ?? "");
            }
        }
        X509Certificate2? certificate = http.Connection.ClientCertificate;
        CertificateFacts? facts = certificate is null ? null : CertificateFacts.Of(certificate);

        // Entered first and authorised then, so that a removal in between is seen by one of the two. A call that was handed on is
        // both its caller's and the manager's that handed it on.
        string? original = ForwardedCertificate.From(headers)?.Certificate.CommonName;
        OpenCall? open = facts is null ? null
            : new OpenCall(
                string.IsNullOrEmpty(original) ? streams.Enter(facts.CommonName) : streams.Enter(original, facts.CommonName), http);
        try
        {
            CallerIdentity caller = Authorizer.Authorize(facts, headers, http.Request.Path.Value ?? "", cluster(), RemoteAddress(http));
            http.Items[CallerIdentity.UserStateKey] = caller;
            if (CallCatalogue.Of(http.Request.Path.Value).Access == Access.Nodes)
            {
                heard(caller.NodeId);
            }
            return (caller, open);
        }
        catch
        {
            open?.Dispose();
            throw;
        }
    }

    private static string? RemoteAddress(HttpContext http) =>
        http.Connection.RemoteIpAddress is { } ip
            ? new System.Net.IPEndPoint(ip.IsIPv4MappedToIPv6 ? ip.MapToIPv4() : ip, http.Connection.RemotePort).ToString()
            : null;

    private sealed class OpenCall : IDisposable
    {
        private readonly ActiveStreams.IStream _stream;
        private readonly CancellationTokenRegistration _closing;

        public OpenCall(ActiveStreams.IStream stream, HttpContext http)
        {
            _stream = stream;
            _closing = stream.Removed.Register(http.Abort);
        }

        public void Dispose()
        {
            _closing.Dispose();
            _stream.Dispose();
        }
    }
}
