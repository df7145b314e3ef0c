using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Microsoft.AspNetCore.Http;
using Skep.Router.Monitoring;
using Skep.Router.Requests;
using Skep.V1;

namespace Skep.Router.Middlewares;

/// <summary>
/// A token bucket for each client. A bucket is the time at which it is full again, so one that is full needs no memory, and none needs a
/// timer. .NET's partitioned limiter has no bound on its partitions, which clients choose.
/// </summary>
internal sealed class RateLimit(HttpMiddleware.Types.RateLimit spec, TimeProvider time, RouterMetrics metrics) : IMiddleware
{
    /// <summary>Further clients share one bucket.</summary>
    public const int MaxClients = 32_768;

    private static readonly TimeSpan SweepPeriod = TimeSpan.FromSeconds(1), LongestDelay = TimeSpan.FromMilliseconds(500);

    private readonly TimeSpan _interval = spec.Interval?.ToTimeSpan() ?? TimeSpan.Zero;
    private readonly ClientAddresses _addresses = new(spec.Address);
    private readonly long _origin = time.GetTimestamp();

    // By a hash with a secret seed, so that a client can neither choose another's bucket nor the size of a key.
    private readonly Dictionary<int, TimeSpan> _fullAt = [];
    private TimeSpan _sweptAt;

    public async ValueTask RunAsync(Exchange exchange)
    {
        // As in Traefik, a request that is only slightly early waits.
        TimeSpan maxDelay = _interval / 2 < LongestDelay ? _interval / 2 : LongestDelay;
        TimeSpan delay = Take(ClientOf(exchange), maxDelay);
        if (delay > maxDelay)
        {
            metrics.Refused(Refusal.RateLimit);
            exchange.Http.Response.Headers.RetryAfter = Math.Ceiling(delay.TotalSeconds).ToString(CultureInfo.InvariantCulture);
            exchange.Respond(StatusCodes.Status429TooManyRequests, "Too many requests.");
        }
        else if (delay > TimeSpan.Zero)
        {
            await Task.Delay(delay, time);
        }
    }

    private int ClientOf(Exchange exchange)
    {
        if (spec.ByHost || spec.Header.Length > 0)
        {
            ReadOnlySpan<char> key = spec.ByHost ? exchange.Host.Name : exchange.Http.Request.Headers[spec.Header].ToString();
            return string.GetHashCode(key, StringComparison.OrdinalIgnoreCase);
        }

        // One IPv6 client usually has a whole /64.
        IPAddress address = _addresses.Of(exchange) ?? exchange.Client.Ip;
        Span<byte> bytes = stackalloc byte[16];
        address.TryWriteBytes(bytes, out _);
        return string.GetHashCode(
            MemoryMarshal.Cast<byte, char>(bytes[..(address.AddressFamily == AddressFamily.InterNetwork ? 4 : 8)]));
    }

    // Returns how long the request must wait for its token, and takes the token unless that is too long.
    private TimeSpan Take(int client, TimeSpan maxDelay)
    {
        lock (_fullAt)
        {
            TimeSpan now = time.GetElapsedTime(_origin);
            if (now - _sweptAt >= SweepPeriod)
            {
                Sweep(now);
            }
            int bucket = _fullAt.Count < MaxClients || _fullAt.ContainsKey(client) ? client : 0;
            TimeSpan fullAt = (_fullAt.GetValueOrDefault(bucket) is var known && known > now ? known : now) + _interval;
            TimeSpan delay = fullAt - now - (_interval * Math.Max(spec.Burst, 1));
            if (delay <= maxDelay)
            {
                _fullAt[bucket] = fullAt;
            }
            return delay;
        }
    }

    private void Sweep(TimeSpan now)
    {
        _sweptAt = now;
        foreach ((int client, TimeSpan fullAt) in _fullAt)
        {
            if (fullAt <= now)
            {
                _fullAt.Remove(client);
            }
        }
    }
}
