using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Health;
using Skep.Manager.Incidents;
using Skep.Manager.Problems;
using Skep.Manager.Routing.Acme;
using Skep.Manager.Routing.Explanations;
using Skep.Manager.Tests.Orchestration;
using Skep.Manager.Tests.Rollouts;
using Skep.Manager.Tests.Routing;
using Skep.Manager.Tests.Stacks;
using Skep.Manager.VolumeOperations;
using Skep.V1;
using static Skep.Manager.Tests.Orchestration.LittleManager;
using static Skep.Manager.Tests.Rollouts.RolloutCluster;

namespace Skep.Manager.Tests.Alerts;

public sealed class An_incident
{
    private static readonly DateTimeOffset Start = DateTimeOffset.UnixEpoch.AddYears(50);

    private readonly Dictionary<string, StoredIncident> _stored = [];
    private IncidentTracker _tracker = new(Start, Ids.New);
    private DateTimeOffset _now = Start;

    [Fact]
    public void Of_a_broken_version_has_the_fix_and_ends_once_under_another_leader()
    {
        var c = new RolloutCluster();
        c.Update(Image("crash") + (s => s.Task.Container.Env.Add("PASSWORD=s3cret")), seconds: 120);
        c.ChangeLeader();
        c.Run(120);
        Incident open = Assert.Single(c.Incidents);
        Assert.Null(open.EndedAt);
        Assert.Equal("Roll back to revision 1: swarmctl service rollback web --to 1", open.Fix);
        Assert.DoesNotContain("s3cret", open.ToString());

        c.Restore(0);
        Assert.NotNull(Assert.Single(c.Incidents).EndedAt);
    }

    [Fact]
    public void Comes_of_an_automatic_rollback()
    {
        var c = new RolloutCluster(static s => s.Update = new() { FailureAction = UpdateConfig.Types.FailureAction.Rollback });

        c.Update(Image("crash"), seconds: 90);

        Assert.Equal("v1 v1 v1", c.Images);
        Assert.StartsWith("Revision 2 was rolled back: Crashed", Assert.Single(c.Incidents).Summary, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Of_a_paused_update_becomes_critical_when_no_task_runs_and_is_due_again()
    {
        var c = new RolloutCluster();
        c.Update(Image("missing"));
        Incident paused = Assert.Single(c.Incidents);
        var log = new StoredIncidents(c.Stacks.Store);
        await log.ChangeAsync(paused.Id, static stored => new(stored) { StartDelivered = { "receiver" } }, default);

        c.Manager.FateOf = static _ => Fate.Rejected;
        c.Manager.Running(c.Id).ToList().ForEach(c.Kill);
        c.Run(30);

        StoredIncident worse = Assert.Single(log.All());
        Assert.Equal((ProblemSeverity.Warning, ProblemSeverity.Critical), (paused.Severity, worse.Incident.Severity));
        Assert.StartsWith("No task runs.", worse.Incident.Summary, StringComparison.Ordinal);
        Assert.Empty(worse.StartDelivered);
        Assert.Contains(c.Stacks.Warnings, static line => line.Contains("has become critical", StringComparison.Ordinal));
    }

    [Fact]
    public void Gets_worse_once_while_its_severity_flaps_and_again_after_a_long_recovery()
    {
        Observe(60, Found("service", "web"));
        for (int round = 0; round < 10; round++)
        {
            Observe(60, Found("service", "web", ProblemSeverity.Critical));
            Observe(60, Found("service", "web"));
        }
        Assert.Equal(1u, Assert.Single(_stored.Values).Incident.Escalations);

        Observe(3600, Found("service", "web"));
        Observe(60, Found("service", "web", ProblemSeverity.Critical));

        Assert.Equal(2u, Assert.Single(_stored.Values).Incident.Escalations);
    }

    [Fact]
    public void Comes_of_the_loss_of_the_only_router()
    {
        var c = new RolloutCluster();
        c.Stacks.StartRouter();
        c.Update(Label("skep.route", "a.test:80"));

        c.Stacks.Routers.Clear();
        c.Run(40);

        Assert.True(Assert.Single(c.Incidents) is { Kind: "router", Severity: ProblemSeverity.Critical });
    }

    [Fact]
    public void Comes_of_a_failed_deployment_and_ends_when_a_person_has_repaired_its_service()
    {
        var c = new RolloutCluster();
        c.Stacks.Succeed(Shop.Of(Shop.Service("api")));
        c.Stacks.Deploy(Shop.Of(Shop.Service("api", "crash")));
        c.Run(70);
        Assert.Contains(c.Incidents, static incident => incident is { Kind: "deployment", Subject: Shop.Name });

        c.Manager.RollBack(c.Stacks.Service("api")!.Id);
        c.Run(60);

        Assert.Empty(c.Status.Problems);
    }

    [Fact]
    public void Comes_of_a_node_whose_network_is_impaired()
    {
        Observe(40, [.. MachineProblems.OfNetworks([new(new() { Id = "n1" }, "no tunnel packet arrives from n2", "")])]);

        Assert.EndsWith("no tunnel packet arrives from n2", Assert.Single(_stored.Values).Incident.Summary, StringComparison.Ordinal);
    }

    [Fact]
    public void Of_a_new_kind_needs_only_its_source_to_be_in_the_status_the_log_and_the_store()
    {
        var c = new RolloutCluster();

        c.Stacks.Why.Problems.Add(static () => [Found("weather", "roof", ProblemSeverity.Critical)]);
        c.Run(1);

        Assert.Equal(("weather", 1u), (Assert.Single(c.Status.Problems).Kind, c.Status.ProblemCounts.Critical));
        Assert.Equal("roof", Assert.Single(c.Incidents).Subject);
        Assert.Contains(c.Stacks.Warnings, static line => line.Contains("weather roof", StringComparison.Ordinal));
    }

    [Fact]
    public void Does_not_come_of_one_crash_or_a_good_update()
    {
        var c = new RolloutCluster();
        c.Kill(c.Manager.Running(c.Id)[0]);
        c.Run(60);
        c.Update(Image("v2"));
        Assert.Empty(c.Incidents);
    }

    [Fact]
    public void Of_a_lost_node_covers_its_services()
    {
        var c = new RolloutCluster(static s => s.Task.Placement = new() { Constraints = { "node.id==n1" } });
        c.Manager.Set("n1", NodeStatus.Types.State.Down);
        c.Run(120);
        Assert.Equal("Down with 3 tasks, 3 not replaced: web.1, web.2, web.3", Assert.Single(c.Incidents).Summary);
    }

    [Theory]
    [InlineData(20)]
    [InlineData(180)]
    [InlineData(900)]
    public void Of_a_flapping_subject_stays_open(int periodSeconds)
    {
        while (_now < Start.AddHours(12))
        {
            Observe(periodSeconds, Found("service", "web"));
            Observe(periodSeconds);
        }
        Assert.InRange(_stored.Count, 1, 4);
        Observe(3600);
        Assert.All(_stored.Values, static s => Assert.NotNull(s.Incident.EndedAt));
    }

    [Fact]
    public void Is_shared_by_all_subjects_beyond_the_limit()
    {
        Observe(60, [.. Enumerable.Range(0, 5000).Select(static i => Found("node", $"n{i}")), Found("backup", "data")]);
        Assert.Equal(IncidentTracker.MaxPerBurst + 2, _stored.Values.Count(static s => s.Incident.EndedAt is null));
        Observe(60);
        Assert.Equal(IncidentTracker.MaxPerBurst + 2, _stored.Values.Count(static s => s.Incident.EndedAt is not null));
    }

    [Fact]
    public void That_is_shared_becomes_critical_with_one_of_its_subjects()
    {
        Problem[] many = [.. Enumerable.Range(0, 30).Select(static i => Found("service", $"dev{i}"))];
        Observe(60, many);

        Observe(60, [.. many, Found("service", "db", ProblemSeverity.Critical)]);

        Assert.Equal("(several)", Assert.Single(_stored.Values, static s => s.Incident.Escalations == 1).Incident.Subject);
    }

    [Fact]
    public void Is_not_hidden_by_an_earlier_burst_or_a_lesser_problem()
    {
        static IEnumerable<Problem> Streams(uint offline) => StreamsProblems.Find(
            new(() => new() { Brokers = 3, UnderReplicatedPartitions = 1, OfflinePartitions = offline }, () => [], _ => null), []);
        Problem[] lasting = [.. Enumerable.Range(0, 50).Select(static i => Found("service", $"dev{i}"))];
        Observe(3600, [.. lasting, .. Streams(offline: 0)]);
        _tracker = new(_now, Ids.New);
        Observe(120, [.. lasting, .. Streams(offline: 0)]);

        Observe(120, [.. lasting, .. Streams(offline: 9), Found("service", "shop")]);

        Assert.Equal(["shop", "unavailable"], _stored.Values.Skip(IncidentTracker.MaxPerBurst + 2).Select(s => s.Incident.SubjectId));
        Assert.All(_stored.Values, static s => Assert.Null(s.Incident.EndedAt));
    }

    [Fact]
    public void Of_a_disk_stays_open_while_a_new_leader_awaits_the_reports()
    {
        Observe(120, [.. MachineProblems.OfDisks([new() { NodeId = "n1", Hostname = "a\nb", Text = "97% used" }], [])]);
        _tracker = new(_now, Ids.New);
        Observe(50);
        Assert.True(Assert.Single(_stored.Values).Incident is { EndedAt: null, Subject: "a b" });
    }

    [Fact]
    public void Of_a_backup_or_a_certificate_quotes_no_error()
    {
        Problem[] found =
        [
            .. VolumeProblems.OfBackups([new() { Volume = "data", Error = "password s3cret is wrong" }], _now),
            RouteProblems.OfCertificate(new() { Host = "shop.test", Problem = "s3cret" }, "s3cret"),
        ];
        Observe(400, found);
        Assert.Equal(["data", "shop.test"], _stored.Values.Select(static s => s.Incident.Subject));
        Assert.DoesNotContain("s3cret", string.Concat(_stored.Values));
    }

    [Theory]
    [InlineData(NodeStatus.Types.State.Down, 0, null)]
    [InlineData(NodeStatus.Types.State.Down, 2, "2 partitions offline")]
    [InlineData(NodeStatus.Types.State.Ready, 0, "1 broker down")]
    public void Of_streams_opens_unless_a_lost_node_says_it_all(NodeStatus.Types.State node, uint offline, string? summary)
    {
        var status = new StreamsStatus { Brokers = 3, UnreachableBrokers = 1, OfflinePartitions = offline };
        var streams = new StreamsFacts(() => status, () => ["n"], _ => null);
        Observe(120, [.. StreamsProblems.Find(streams, [new() { Id = "n", Status = new() { State = node } }])]);
        Assert.Equal(summary, _stored.Values.SingleOrDefault()?.Incident.Summary);
    }

    private static Problem Found(string kind, string id, ProblemSeverity severity = ProblemSeverity.Warning) =>
        new(kind, id, severity, TimeSpan.Zero, () => new(id, "", "", ""));

    private void Observe(int seconds, params Problem[] problems)
    {
        for (DateTimeOffset end = _now.AddSeconds(seconds); _now < end; _now = _now.AddSeconds(5))
        {
            _tracker.Step([.. _stored.Values], problems, _now).ForEach(changed => _stored[changed.Incident.Id] = changed);
        }
    }
}
