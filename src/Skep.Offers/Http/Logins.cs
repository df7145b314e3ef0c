using System.Net;
using System.Text;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Skep.Offers.Core;

namespace Skep.Offers.Http;

/// <summary>Authenticates requests with HTTP Basic.</summary>
internal sealed class Logins(OffersOptions options, TimeProvider time, ILogger logger)
{
    private const string Scheme = "Basic ";
    private const string LoopbackRefusal =
        "the loopback requires a login, because the cluster has a user with a role below administrator and tasks can reach this port; "
        + "use HTTP Basic authentication as a cluster user (swarmctl user add NAME; swarmctl user role NAME operator)";

    private static readonly TimeSpan LogInterval = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private long? _loggedAt;
    private long _refusedOnLoopback;

    /// <summary>How many requests were refused because they came to the loopback without a login.</summary>
    public long RefusedOnLoopback => Volatile.Read(ref _refusedOnLoopback);

    public static IPAddress Plain(IPAddress address) => address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address;

    /// <summary>Where no login is required, credentials are ignored: some frameworks always send some.</summary>
    /// <exception cref="CallRefusedException">The login is missing or wrong.</exception>
    public ValueTask<Caller> CallerAsync(HttpContext http) =>
        !options.RequiresLogin() ? new(Caller.Local)
        : options.IsLoopback && CredentialsOf(http) is not [_, _] ? throw RefuseOnLoopback(http)
        : new(LogInAsync(http));

    /// <summary>The caller of a call that changes something, who must log in on any port.</summary>
    /// <exception cref="CallRefusedException">The login is missing or wrong, or is not an operator's.</exception>
    public async Task<Caller> OperatorAsync(HttpContext http) =>
        await LogInAsync(http) is var caller && caller.IsOperator
            ? caller
            : throw new CallRefusedException(403, $"this call needs a cluster operator: swarmctl user role {caller.Name} operator");

    private static string[] CredentialsOf(HttpContext http)
    {
        string header = http.Request.Headers.Authorization.ToString();
        byte[] plain = new byte[header.Length];
        return header.StartsWith(Scheme, StringComparison.OrdinalIgnoreCase)
            && Convert.TryFromBase64Chars(header.AsSpan(Scheme.Length), plain, out int length)
            ? Encoding.UTF8.GetString(plain, 0, length).Split(':', 2)
            : [];
    }

    private CallRefusedException RefuseOnLoopback(HttpContext http)
    {
        lock (_gate)
        {
            _refusedOnLoopback++;
            if (_loggedAt is not { } last || time.GetElapsedTime(last) >= LogInterval)
            {
                _loggedAt = time.GetTimestamp();
                logger.RefusedOnLoopback(http.Connection.RemotePort, _refusedOnLoopback, LoopbackRefusal);
            }
        }
        return new(401, LoopbackRefusal);
    }

    private async Task<Caller> LogInAsync(HttpContext http)
    {
        if (CredentialsOf(http) is not [var name, var password])
        {
            throw new CallRefusedException(401, "use HTTP Basic authentication as a cluster user (swarmctl user add)");
        }
        try
        {
            return new(await options.LogIn(name, password, Plain(http.Connection.RemoteIpAddress!).ToString()));
        }
        catch (RpcException e)
        {
            throw new CallRefusedException(e.StatusCode == StatusCode.Unauthenticated ? 401 : 503, e.Status.Detail);
        }
    }
}
