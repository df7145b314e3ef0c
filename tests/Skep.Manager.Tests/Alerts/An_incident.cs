using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Incidents;
using Skep.Manager.Sites.Acme;
using Skep.Manager.Tests.Rollouts;
using Skep.Manager.Tests.Sites;
using Skep.Manager.Tests.Stacks;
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
            Observe(periodSeconds, Found(Finding.Service, "web"));
            Observe(periodSeconds);
        }
        Assert.InRange(_stored.Count, 1, 4);
        Observe(3600);
        Assert.All(_stored.Values, static s => Assert.NotNull(s.Incident.EndedAt));
    }

    [Fact]
    public void Is_shared_by_all_subjects_beyond_the_limit()
    {
        Observe(60, [.. Enumerable.Range(0, 5000).Select(static i => Found(Finding.Node, $"n{i}")), Found(Finding.Backup, "data")]);
        Assert.Equal(IncidentTracker.MaxPerBurst + 2, _stored.Values.Count(static s => s.Incident.EndedAt is null));
        Observe(60);
        Assert.Equal(IncidentTracker.MaxPerBurst + 2, _stored.Values.Count(static s => s.Incident.EndedAt is not null));
    }

    [Fact]
    public void Is_not_hidden_by_an_earlier_burst_or_a_lesser_problem()
    {
        static IEnumerable<Finding> Streams(uint offline) => ClusterFindings.OfStreams(
            new(() => new() { Brokers = 3, UnderReplicatedPartitions = 1, OfflinePartitions = offline }, () => [], _ => null), []);
        Finding[] lasting = [.. Enumerable.Range(0, 50).Select(static i => Found(Finding.Service, $"dev{i}"))];
        Observe(3600, [.. lasting, .. Streams(offline: 0)]);
        _tracker = new(_now, Ids.New);
        Observe(120, [.. lasting, .. Streams(offline: 0)]);

        Observe(120, [.. lasting, .. Streams(offline: 9), Found(Finding.Service, "shop")]);

        Assert.Equal(["shop", "unavailable"], _stored.Values.Skip(IncidentTracker.MaxPerBurst + 2).Select(s => s.Incident.SubjectId));
        Assert.All(_stored.Values, static s => Assert.Null(s.Incident.EndedAt));
    }

    [Fact]
    public void Of_a_disk_stays_open_while_a_new_leader_awaits_the_reports()
    {
        Observe(120, [.. ClusterFindings.OfDisks([new() { NodeId = "n1", Hostname = "a\nb", Text = "97% used" }], [])]);
        _tracker = new(_now, Ids.New);
        Observe(50);
        Assert.True(Assert.Single(_stored.Values).Incident is { EndedAt: null, Subject: "a b" });
    }

    [Fact]
    public void Of_a_backup_or_a_certificate_quotes_no_error()
    {
        Finding[] found =
        [
            .. ClusterFindings.OfBackups([new() { Volume = "data", Error = "password s3cret is wrong" }], _now),
            .. ClusterFindings.OfCertificates([new() { Host = "shop.test", Problem = "s3cret" }]),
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
        Observe(120, [.. ClusterFindings.OfStreams(streams, [new() { Id = "n", Status = new() { State = node } }])]);
        Assert.Equal(summary, _stored.Values.SingleOrDefault()?.Incident.Summary);
    }

    private static Finding Found(string kind, string id) => new(kind, id, TimeSpan.Zero, () => Finding.Text(id, "", "", ""));

    private void Observe(int seconds, params Finding[] findings)
    {
        for (DateTimeOffset end = _now.AddSeconds(seconds); _now < end; _now = _now.AddSeconds(5))
        {
            _tracker.Step([.. _stored.Values], findings, _now).ForEach(changed => _stored[changed.Incident.Id] = changed);
        }
    }
}
