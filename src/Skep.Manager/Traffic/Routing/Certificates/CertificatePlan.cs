using Source = Skep.V1.SiteCertificateStatus.Types.Source;

namespace Skep.Manager.Routing.Certificates;

/// <summary>The work on certificates that is due. Pure.</summary>
internal sealed class CertificatePlan
{
    private readonly DateTimeOffset _now;

    /// <param name="busy">The hosts with an attempt in progress, which are left alone.</param>
    public CertificatePlan(SiteFacts facts, ICollection<string> busy, DateTimeOffset now)
    {
        _now = now;
        PlanMarks(facts);

        // The marks decide which hosts need a certificate, so the rest waits for their commit.
        if (ToMark.Count + ToUnmark.Count > 0)
        {
            return;
        }
        ToSign = [.. facts.Sites.Where(s => s.Issuer == Source.PrivateCa && IsDue(s.DueAt(""))).Select(static s => s.Host)];

        // Started orders come first, and hosts that keep failing last.
        ToOrder =
        [
            .. from site in facts.Sites
               where !busy.Contains(site.Host) && IsDue(facts.NextOrderAt(site))
               let order = facts.OrderOf(site.Host)
               orderby order?.Placed is null, order?.Refusals ?? 0, facts.NextOrderAt(site)
               select site.Host,
        ];

        // The record of a host without a route stays until it is due, so that adding the route again does not reset the backoff.
        HashSet<string> ordering = [.. facts.Sites.Where(s => facts.NextOrderAt(s) is not null).Select(static s => s.Host)];
        OrdersToDelete =
        [
            .. facts.Orders.Keys.Where(host => !busy.Contains(host)
                && (facts.OrderOf(host) is not { } order || (!ordering.Contains(host) && IsDue(OrderBackoff.DueAt(order))))),
        ];
        HashSet<string> inUse = [.. facts.Sites.Where(static s => s.Preferred is null).Select(static s => s.Host)];
        CertificatesToDelete =
            [.. facts.Issued.Where(c => !inUse.Contains(c.Key) && IsDue(c.Value.NotAfter.ToDateTimeOffset())).Select(static c => c.Key)];
    }

    /// <summary>The secrets that have lapsed.</summary>
    public List<SecretCertificate> ToMark { get; } = [];

    /// <summary>The IDs of marked secrets that are valid, or unused.</summary>
    public List<string> ToUnmark { get; } = [];

    /// <summary>The hosts that need a certificate from the private CA.</summary>
    public IReadOnlyList<string> ToSign { get; } = [];

    /// <summary>The hosts whose ACME order starts or continues, the most urgent first.</summary>
    public IReadOnlyList<string> ToOrder { get; } = [];

    public IReadOnlyList<string> OrdersToDelete { get; } = [];

    public IReadOnlyList<string> CertificatesToDelete { get; } = [];

    /// <summary>When more work is due, unless the store changes.</summary>
    public DateTimeOffset? NextAt { get; private set; }

    private void PlanMarks(SiteFacts facts)
    {
        HashSet<string> lapsed = [];
        foreach (SecretCertificate secret in facts.Sites.SelectMany(static site => site.Covering).DistinctBy(static s => s.Id))
        {
            if (IsDue(secret.Bundle!.NotBefore) && !IsDue(secret.LapsesAt))
            {
                continue;
            }
            lapsed.Add(secret.Id);
            if (!facts.Lapsed.Contains(secret.Id))
            {
                ToMark.Add(secret);
            }
        }
        ToUnmark.AddRange(facts.Lapsed.Except(lapsed));
    }

    // It also records the earliest time that is not due.
    private bool IsDue(DateTimeOffset? at)
    {
        NextAt = at > _now && !(NextAt <= at) ? at : NextAt;
        return at <= _now;
    }
}
