using Docker.Swarmkit.V1;
using Skep.Manager.Loops;
using Skep.Manager.Routing.Acme;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Routing.Certificates;

/// <summary>Carries out the <see cref="CertificatePlan"/> on the leader. An order holds no slot while it waits for the authority.</summary>
internal sealed class CertificateKeeper(OrderContext context) : StoreWorker
{
    public const int MaxAttempts = 8;

    // Among the attempts, which are by host.
    private const string RenewalCheckKey = "";

    private static readonly TimeSpan MinInterval = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan RouterCheckInterval = TimeSpan.FromSeconds(1);

    // Routers need a moment to connect to a new leader.
    private static readonly TimeSpan RouterGrace = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan FirstRenewalCheck = TimeSpan.FromMinutes(10);

    private readonly ClusterStore _store = context.Store;
    private readonly Dictionary<string, Task> _attempts = [];
    private AcmeSession? _session;
    private DateTimeOffset _loadedAt;
    private DateTimeOffset _checkedAt;
    private DateTimeOffset _plannedAt;
    private DateTimeOffset _renewalCheckAt;
    private DateTimeOffset? _due;
    private bool _awaitsRouter;

    public override DateTimeOffset? NextWake => new[]
    {
        _due < _plannedAt + MinInterval ? _plannedAt + MinInterval : _due,
        _attempts.Count > 0 ? _checkedAt + MinInterval : null,
        _awaitsRouter ? _checkedAt + RouterCheckInterval : null,
    }.Min();

    public IReadOnlyCollection<Task> Attempts => _attempts.Values;

    private DateTimeOffset Now => context.Time.GetUtcNow();

    public override void Load(IStoreLists view) =>
        (_loadedAt, _plannedAt, _due, _renewalCheckAt) = (Now, DateTimeOffset.MinValue, DateTimeOffset.MinValue, Now + FirstRenewalCheck);

    public override bool Concerns(StoreChange change) => change.Object is Secret or Service or Resource;

    public override void Observe(StoreCommit commit)
    {
        if (commit.Changes.Any(static c => SiteCertificateView.MayChange(c) || (c.Object is Resource r && StoredCertificates.IsOrder(r))))
        {
            _due = DateTimeOffset.MinValue;
        }
    }

    public override async Task StepAsync(CancellationToken ct)
    {
        _checkedAt = Now;
        foreach ((string host, Task ended) in _attempts.Where(static attempt => attempt.Value.IsCompleted).ToList())
        {
            _attempts.Remove(host);
            _due = DateTimeOffset.MinValue;
            await ended;
        }
        if (_awaitsRouter && context.HasRouter())
        {
            (_awaitsRouter, _due) = (false, DateTimeOffset.MinValue);
        }

        if (_due <= _checkedAt && _checkedAt >= _plannedAt + MinInterval)
        {
            await PlanAsync(ct);
            _plannedAt = Now;
        }
    }

    /// <summary>Cancels the attempts in progress, and waits for them.</summary>
    public async Task EndSessionAsync()
    {
        if (_session is not null)
        {
            await _session.EndAsync();
            await Task.WhenAll(_attempts.Values).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            _attempts.Clear();
            _session.Dispose();
            _session = null;
        }
    }

    private async Task PlanAsync(CancellationToken ct)
    {
        if (_session is not null && OrderBackoff.DigestOf(_session.Settings) != OrderBackoff.DigestOf(_store.Read(StoredSettings.Of)))
        {
            await EndSessionAsync();
        }
        var facts = SiteFacts.Of(_store.CaptureLists());
        var plan = new CertificatePlan(facts, _attempts.Keys, Now);
        _due = plan.NextAt;
        await _store.BatchAsync(plan.ToMark, static (tx, secret) => StoredCertificates.Lapsed.Put(tx, secret.Id, new()), ct);
        plan.ToMark.ForEach(s => SiteCertificateLog.SecretLapsed(context.Logger, s.Name, s.Bundle!.NotBefore, s.Bundle.NotAfter));
        await _store.BatchAsync(plan.ToUnmark, StoredCertificates.Lapsed.Remove, ct);
        await _store.BatchAsync(plan.CertificatesToDelete, StoredCertificates.Issued.Remove, ct);
        await _store.BatchAsync(plan.OrdersToDelete, StoredCertificates.Orders.Remove, ct);
        await SignAsync(plan.ToSign, ct);

        bool hasRouter = context.HasRouter();
        var sites = facts.Sites.ToDictionary(static site => site.Host);
        ILookup<bool, string> canStart =
            plan.ToOrder.ToLookup(host => hasRouter || sites[host].UsesDns || facts.OrderOf(host)?.Placed is not null);

        // One at a time, because a host and the wildcard below it are validated by the same record.
        int freeForDns = _attempts.Keys.Any(host => sites.GetValueOrDefault(host)?.UsesDns == true) ? 0 : 1;
        ILookup<bool, Site> byDns = canStart[true].Select(host => sites[host]).ToLookup(static site => site.UsesDns);
        foreach (Site site in byDns[true].Take(freeForDns).Concat(byDns[false]).Take(MaxAttempts - _attempts.Count))
        {
            _attempts[site.Host] =
                new OrderAttempt(context, SessionFor(facts, ct), site, facts.Orders.GetValueOrDefault(site.Host)).RunAsync();
        }
        CheckRenewals(facts, ct);
        _awaitsRouter = canStart[false].Any();
        if (_awaitsRouter)
        {
            await ReportNoRouterAsync(canStart[false], facts, ct);
        }
    }

    private AcmeSession SessionFor(SiteFacts facts, CancellationToken ct) => _session ??= new(
        _store,
        facts.Settings,
        new AcmeClient(facts.Settings.AcmeDirectory, context.CreateHandler(facts.Settings.AcmeCa), context.Time),
        context.Logger,
        ct);

    private void CheckRenewals(SiteFacts facts, CancellationToken ct)
    {
        List<Site> renewed = [.. facts.Sites.Where(site => site.Issued is not null && facts.NextOrderAt(site) is not null)];
        if (renewed.Count == 0 || _attempts.ContainsKey(RenewalCheckKey))
        {
            return;
        }
        if (_renewalCheckAt <= Now)
        {
            _renewalCheckAt = Now + RenewalCheck.Interval;
            _attempts[RenewalCheckKey] = RenewalCheck.RunAsync(context, SessionFor(facts, ct), renewed);
        }
        _due = new[] { _due, _renewalCheckAt }.Min();
    }

    private async Task SignAsync(IReadOnlyList<string> hosts, CancellationToken ct)
    {
        if (hosts.Count == 0)
        {
            return;
        }
        StoredSiteCertificate? ca = _store.Read(static view => StoredCertificates.PrivateCa.Find(view, StoredCertificates.Single));
        if (ca is null || !PrivateAuthority.CanSign(ca, Now))
        {
            ca = PrivateAuthority.Create(Now);
            await _store.UpdateAsync(tx => StoredCertificates.PrivateCa.Put(tx, StoredCertificates.Single, ca), ct);
            SiteCertificateLog.PrivateCaCreated(context.Logger, ca.Issuer);
        }

        // Signing happens outside the transactions, which block other writers.
        foreach ((string Host, StoredSiteCertificate Leaf)[] signed in hosts.Select(h => (h, PrivateAuthority.Sign(ca, h, Now))).Chunk(100))
        {
            await _store.BatchAsync(signed, static (tx, one) => StoredCertificates.Issued.Put(tx, one.Host, one.Leaf), ct);
            foreach ((string host, StoredSiteCertificate leaf) in signed)
            {
                var notAfter = leaf.NotAfter.ToDateTimeOffset();
                SiteCertificateLog.Issued(context.Logger, host, leaf.Issuer, leaf.Serial, notAfter);
            }
        }
    }

    // The orders stay due, so that they start as soon as a router connects.
    private async Task ReportNoRouterAsync(IEnumerable<string> hosts, SiteFacts facts, CancellationToken ct)
    {
        if (Now < _loadedAt + RouterGrace)
        {
            _due = new[] { _due, _loadedAt + RouterGrace }.Min();
            return;
        }
        string problem = OrderFailure.NoRouter.Problem;
        List<string> unreported = [.. hosts.Where(host => facts.OrderOf(host)?.Problem != problem)];
        await _store.BatchAsync(
            unreported,
            (tx, host) => StoredCertificates.Orders.Put(
                tx, host, new(facts.OrderOf(host) ?? OrderBackoff.First(facts.Settings)) { Problem = problem, Progress = "" }),
            ct);
        foreach (string host in unreported)
        {
            context.Counts.Add(OrderFailure.NoRouter);
            SiteCertificateLog.NotOrdered(context.Logger, host, problem);
        }
    }
}

/// <summary>Runs the <see cref="CertificateKeeper"/>.</summary>
internal sealed class CertificateKeeperLoop(CertificateKeeper keeper, OrderContext context)
    : StoreWorkerLoop(context.Store, keeper, context.Time, context.Logger)
{
    private readonly CertificateKeeper _keeper = keeper;

    protected override async Task RunAsync(CancellationToken ct)
    {
        try
        {
            await base.RunAsync(ct);
        }
        finally
        {
            await _keeper.EndSessionAsync();
        }
    }
}
