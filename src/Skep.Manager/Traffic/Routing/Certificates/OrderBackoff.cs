using System.Security.Cryptography;
using System.Text;
using Google.Protobuf.WellKnownTypes;
using Skep.Linux;
using Skep.V1;

namespace Skep.Manager.Routing.Certificates;

/// <summary>Decides when an order continues. Pure.</summary>
internal static class OrderBackoff
{
    public static readonly TimeSpan DefaultRateLimit = TimeSpan.FromHours(1);

    // Let's Encrypt's longest limits last a week.
    private static readonly TimeSpan MaxRateLimit = TimeSpan.FromDays(7);

    private static readonly TimeSpan MaxOrderAge = TimeSpan.FromDays(7);

    /// <summary>The record of a host's first attempt.</summary>
    public static StoredAcmeOrder First(RoutingSettings settings) =>
        new() { Directory = settings.AcmeDirectory, SettingsDigest = DigestOf(settings) };

    /// <summary>An order as it applies under the settings: changed ones reset its backoff, and another directory voids it.</summary>
    public static StoredAcmeOrder? Under(RoutingSettings settings, StoredAcmeOrder? order) =>
        order?.Directory != settings.AcmeDirectory ? null
        : order.SettingsDigest == DigestOf(settings) ? order
        : Reset(order, settings);

    /// <summary>Resets the backoff, but not a delay that the authority asked for.</summary>
    public static StoredAcmeOrder Reset(StoredAcmeOrder order, RoutingSettings settings) =>
        new(order) { SettingsDigest = DigestOf(settings), NextAttemptAt = null, Refusals = 0, Outages = 0 };

    public static DateTimeOffset DueAt(StoredAcmeOrder order) =>
        new[] { order.LimitedUntil?.ToDateTimeOffset(), order.NextAttemptAt?.ToDateTimeOffset() }.Max() ?? DateTimeOffset.MinValue;

    public static StoredAcmeOrder AfterFailure(StoredAcmeOrder order, OrderFailure failure, DateTimeOffset now)
    {
        var next = new StoredAcmeOrder(order) { Problem = failure.Problem, Progress = "", LimitedUntil = null };
        (next.Refusals, next.Outages) = failure.IsOutage ? (order.Refusals, order.Outages + 1) : (order.Refusals + 1, 0);

        // Refusals are retried after 1, 4, 16 and 64 minutes. That leaves one of Let's Encrypt's five failures per hour for the user.
        TimeSpan delay = failure.IsOutage
            ? Backoff.After((int)next.Outages, TimeSpan.FromSeconds(5), TimeSpan.FromMinutes(5))
            : Backoff.After((2 * (int)next.Refusals) - 1, TimeSpan.FromMinutes(1), TimeSpan.FromHours(6));
        next.NextAttemptAt = (now + delay).ToTimestamp();
        if (failure.RetryAfter is { Ticks: > 0 } asked)
        {
            next.LimitedUntil = (now + Min(asked, failure.IsOutage ? DefaultRateLimit : MaxRateLimit)).ToTimestamp();
        }
        if (failure.EndsOrder || (!failure.IsOutage && now - order.Placed?.PlacedAt.ToDateTimeOffset() > MaxOrderAge))
        {
            next.Placed = null;
        }
        return next;
    }

    /// <summary>The delay before the next poll of an order that the authority is working on.</summary>
    public static TimeSpan PollDelay(uint polls, TimeSpan? retryAfter) => retryAfter > TimeSpan.FromSeconds(1)
        ? Min(retryAfter.Value, DefaultRateLimit)
        : Backoff.After(Math.Max(1, (int)polls - 2), TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(30));

    public static string DigestOf(RoutingSettings settings) => Convert.ToHexStringLower(
        SHA256.HashData(Encoding.UTF8.GetBytes($"{settings.AcmeDirectory}\n{settings.AcmeEmail}\n{settings.AcmeCa}{settings.AcmeDns}")));

    private static TimeSpan Min(TimeSpan a, TimeSpan b) => a < b ? a : b;
}
