using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;
using Skep.Manager.Routing.Certificates;
using Skep.Manager.Tests.Support;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Tests.Routing.Certificates;

/// <summary>The leader's certificate keeper on a fake clock, with a scripted authority and a router.</summary>
public class SimulatedLeader : IProposer, IAsyncDisposable
{
    internal const string Shop = "shop.example.com";

    private readonly KeptLog _log = new(LogLevel.Warning);
    private StoreSubscription? _commits;
    private IReadOnlyList<AcmeChallenge> _routerHas = [];
    private bool _isRunning;
    private bool _hasCrashed;

    public SimulatedLeader()
    {
        Store = new(Time, this);
        Authority = new(Time, (host, token) => _routerHas.FirstOrDefault(c => c.Host == host && c.Token == token)?.Response);
        Authority.Step = Step;
        Context = new(Store, Time, _log)
        {
            HasRouter = () => HasRouter,
            UntilAppliedAsync = async (_, _, ct) =>
            {
                Step();
                await RouterDelay.WaitAsync(ct);
                _routerHas = LaggingRouters.Count > 0 ? [] : Store.Read(SiteCertificateView.Challenges);
                return HasRouter ? LaggingRouters : null;
            },
            CreateHandler = _ => Authority,
        };
        Keeper = new(Context);
        Api = new(Store, Context.Counts, Time);
    }

    internal FakeTimeProvider Time { get; } = new(new(2030, 1, 1, 0, 0, 0, TimeSpan.Zero));

    internal DateTimeOffset Now => Time.GetUtcNow();

    internal ClusterStore Store { get; }

    internal ScriptedAuthority Authority { get; }

    internal OrderContext Context { get; }

    internal CertificateKeeper Keeper { get; private set; }

    internal SiteCertificatesService Api { get; }

    internal bool HasRouter { get; set; } = true;

    internal List<string> LaggingRouters { get; } = [];

    internal Task RouterDelay { get; set; } = Task.CompletedTask;

    /// <summary>Asked before and after each write and each request.</summary>
    internal Func<bool> Crashes { get; set; } = static () => false;

    internal int CrashCount { get; private set; }

    internal IReadOnlyList<string> Warnings => _log.Lines;

    public async ValueTask DisposeAsync()
    {
        await StepDownAsync();
        Store.Dispose();
        GC.SuppressFinalize(this);
    }

    ValueTask<ulong> IProposer.BeginAsync() => new(1);

    Task<ulong> IProposer.ProposeAsync(byte[][] transactions, ulong term)
    {
        Step();
        Array.ForEach(transactions, entry => Store.Apply(Store.Version + 1, entry));
        Step();
        return Task.FromResult(Store.Version);
    }

    internal SiteCertificateStatus Status(string host = Shop) => Api.Statuses()[host];

    internal SiteCertificate? Served(string host = Shop) => Store.Read(SiteCertificateView.ForRouters).SingleOrDefault(c => c.Host == host);

    internal Task TurnOnAcmeAsync() =>
        Store.SetAsync(static s => (s.AcmeDirectory, s.AcmeEmail) = (ScriptedAuthority.Directory, "a@example.com"));

    internal async Task ShopWithAcmeAsync()
    {
        await TurnOnAcmeAsync();
        await Store.RouteAsync("shop", Shop);
    }

    internal Task<SiteCertificateStatus> RenewAsync(string host = Shop) => Api.Renew(new() { Host = host }, Call.From("manager"));

    internal async Task StepDownAsync()
    {
        await Keeper.EndSessionAsync();
        _commits?.Dispose();
        (_commits, _hasCrashed, Keeper) = (null, false, new(Context));
    }

    /// <summary>Lets time pass. After a crash, a new leader continues.</summary>
    internal async Task RunAsync(double seconds = 0, double minutes = 0, double days = 0)
    {
        DateTimeOffset end = Now.AddSeconds(seconds).AddMinutes(minutes).AddDays(days);
        _isRunning = true;
        for (int steps = 0; Now < end; steps++)
        {
            Assert.True(steps < 100_000, "the keeper is never idle");
            try
            {
                await StepAsync();
            }
            catch (StoreException e) when (e.Kind == StoreErrorKind.OutcomeUnknown)
            {
                await StepDownAsync();
                continue;
            }
            if (!_commits!.Commits.TryPeek(out _))
            {
                Time.SetUtcNow(new[] { Now, Keeper.NextWake < end ? Keeper.NextWake.Value : end }.Max());
            }
        }
        _isRunning = false;
    }

    private async Task StepAsync()
    {
        if (_commits is null)
        {
            _commits = Store.Subscribe();
            Keeper.Load(Store.CaptureLists());
        }
        while (_commits.Commits.TryRead(out StoreCommit? commit))
        {
            Keeper.Observe(commit);
        }
        await Keeper.StepAsync(CancellationToken.None);
        await Task.WhenAll(Keeper.Attempts).Within("the attempts end");
    }

    private void Step()
    {
        if (_isRunning && (_hasCrashed || Crashes()))
        {
            CrashCount += _hasCrashed ? 0 : 1;
            _hasCrashed = true;
            throw new StoreException(StoreErrorKind.OutcomeUnknown, "the leader has crashed");
        }
    }
}
