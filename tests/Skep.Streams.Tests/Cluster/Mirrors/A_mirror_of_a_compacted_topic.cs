using Skep.Streams.Metadata;
using Skep.Streams.Mirrors;
using Skep.V1;
using static Skep.Streams.Tests.Cluster.Mirrors.SimulatedMirror;

namespace Skep.Streams.Tests.Cluster.Mirrors;

[Slow]
public sealed class A_mirror_of_a_compacted_topic
{
    [Fact]
    public void Is_not_promoted_after_it_may_have_missed_tombstones_until_it_is_copied_again() => Run(seeds: 1, test: static m =>
    {
        MissAMinute(m);
        m.Orders.Write(1, gap: 1);
        m.CatchUp();
        m.Names("mirror_missed_tombstones", "may keep keys that the source has deleted");
        m.Cluster.Managers.Leader.Process.Freeze();
        m.Cluster.Scheduler.Run(15);

        Assert.Contains("delete.retention.ms", Refusal(m.Promote));
        Assert.Equal("following", m.Status.Topics.Single().State);

        m.Cluster.Managers.Propose(new StreamsCommand { Delete = new() { Topic = Wire.Bytes(m.Copy.Id) } });
        m.Cluster.Scheduler.Run(10);
        m.CatchUp();
        Assert.Empty(m.Promote().Problems);
    });

    [Fact]
    public void Is_promoted_after_an_outage_in_which_nothing_was_written() => Run(seeds: 1, test: static m =>
    {
        MissAMinute(m);
        m.Cluster.Scheduler.Run(10);

        Assert.Empty(m.Promote().Problems);
    });

    [Theory]
    [InlineData(1, false)]
    [InlineData(25, false)]
    [InlineData(61, true)]
    public void May_always_lag_if_that_is_well_within_the_retention_of_tombstones(int lagMinutes, bool isOverdue)
    {
        const long MinuteMs = 60_000;
        MirrorProgress? progress = null;
        foreach (long minute in Enumerable.Range(100, 300))
        {
            progress = TombstoneCheck.Next(progress, 60 * MinuteMs, [minute], _ => minute - lagMinutes, minute * MinuteMs);
        }

        Assert.Equal(isOverdue, progress!.IsOverdue);
    }

    private static void MissAMinute(SimulatedMirror m)
    {
        (m.Source.Settings["cleanup.policy"], m.Source.Settings["delete.retention.ms"]) = ("compact", "60000");
        m.CopyTen();
        m.Cluster.Scheduler.Run(15);
        m.Source.IsDown = true;
        m.Cluster.Scheduler.Run(61);
        m.Source.IsDown = false;
    }
}
