using System.Runtime.CompilerServices;
using System.Security.Cryptography.X509Certificates;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Skep.Access.Admission;
using Skep.Access.Calls;
using Skep.Api;
using Skep.Api.Calls;
using Skep.Identity;
using Skep.Identity.Authorization;
using Skep.Identity.Certificates;

namespace Skep.Node.Listeners;

/// <summary>
/// Authenticates and authorizes every call before a service sees it or it is forwarded. Calls on the control socket run as the node itself,
/// and calls on the remote port as their certificate's node. A removed node's open calls are aborted. A node's own calls are reported to
/// <c>heard</c> as a sign of life.
/// </summary>
internal sealed class CallAdmission(
    NodeIdentitySource identity, Func<ClusterMembership> cluster, ActiveStreams streams, Action<string> heard)
{
    /// <summary>SwarmKit's header of a forwarded call (source: moby/swarmkit protobuf/plugin/raftproxy).</summary>
    public const string Redirect = "redirect";

    private const string SystemUserHeader = "skep-system-user";

    // All calls of a connection have the same certificate object, so its subject is parsed once.
    private readonly ConditionalWeakTable<X509Certificate2, CertificateFacts> _facts = [];

    /// <summary>Lets a call in, and notes the caller where services find it.</summary>
    /// <returns>The caller, and what is to be disposed when the call ends; both null where the control socket was called.</returns>
    /// <exception cref="RpcException">PermissionDenied: this caller may not make this call.</exception>
    public (CallerIdentity? Caller, IDisposable? Open) Admit(HttpContext http)
    {
        if (http.Features.Get<ControlSocketFeature>() is { } socket)
        {
            // The header is for the leader, if the call is forwarded. It replaces any that the client has sent.
            http.Request.Headers[SystemUserHeader] = socket.SystemUser;
            http.Items[Principal.Key] = Principal.OfSystemUser(socket.SystemUser);
            http.Items[CallerIdentity.UserStateKey] = CallerIdentity.Local(identity.Current);
            GatewayHeaders.Screen(http.Request.Headers, isForwardedByManager: false);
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
        CertificateFacts? facts = certificate is null ? null : _facts.GetValue(certificate, CertificateFacts.Of);

        // Entered first and authorised then, so that a removal in between is seen by one of the two. A call that was handed on is
        // both its caller's and the manager's that handed it on.
        string? original = ForwardedCertificate.From(headers)?.Certificate.CommonName;
        OpenCall? open = facts is null ? null
            : new OpenCall(
                string.IsNullOrEmpty(original) ? streams.Enter(facts.CommonName) : streams.Enter(original, facts.CommonName), http);
        try
        {
            NodeAccess access = CallCatalogue.Of(http.Request.Path.Value).Nodes;
            CallerIdentity caller = Authorizer.Authorize(facts, headers, access, cluster(), RemoteAddress(http));

            // A follower forwards the calls of its control socket under its own certificate.
            bool isFromControlSocket = caller is { IsManager: true, ForwardedBy: null } && http.Request.Headers.ContainsKey(Redirect);
            GatewayHeaders.Screen(http.Request.Headers, isFromControlSocket);
            http.Items[Principal.Key] = isFromControlSocket
                ? Principal.OfSystemUser(ForwardedSystemUser(http))
                : Principal.Node(caller.NodeId, caller.RemoteAddress);
            http.Items[CallerIdentity.UserStateKey] = caller;
            if (access == NodeAccess.Nodes)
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

    private static string ForwardedSystemUser(HttpContext http) =>
        http.Request.Headers[SystemUserHeader] is [{ } user] && ControlSocketFeature.IsName(user) ? user : "";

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
