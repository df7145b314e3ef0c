namespace Skep.Compose.Tests.Translation;

public sealed class Translated_schedules
{
    [Theory]
    [InlineData("labels: {skep.schedule: '0 3 * * *', skep.time-zone: Asia/Tokyo}")]
    [InlineData("deploy: {labels: {skep.schedule: '0 3 * * *', skep.time-zone: Asia/Tokyo}}")]
    [InlineData("deploy: {replicas: 0, labels: [swarm.cronjob.enable=true, 'swarm.cronjob.schedule=CRON_TZ=Asia/Tokyo 0 3 * * *']}")]
    public void Make_the_service_a_job(string keys)
    {
        var result = Translated.OfWeb(keys);

        Assert.Empty(result.Problems);
        Assert.Equal(1UL, result.Web.ReplicatedJob.TotalCompletions);
        Assert.Equal("0 3 * * *", result.Web.Annotations.Labels["skep.schedule"]);
        Assert.Equal("Asia/Tokyo", result.Web.Annotations.Labels["skep.time-zone"]);
        Assert.DoesNotContain("cronjob", result.Web.ToString());
    }

    [Fact]
    public void Of_swarm_cronjob_set_the_replicas_and_warn_that_runs_cannot_overlap()
    {
        var result = Translated.OfWeb("labels: [swarm.cronjob.enable=1, swarm.cronjob.schedule=@daily, swarm.cronjob.replicas=2, "
            + "swarm.cronjob.skip-running=false]");

        Assert.Equal(2UL, result.Web.ReplicatedJob.TotalCompletions);
        Assert.Contains("always skipped", Assert.Single(result.Warnings));
    }

    [Fact]
    public void Of_swarm_cronjob_apply_only_if_enabled() =>
        Assert.NotNull(Translated.OfWeb("labels: [swarm.cronjob.enable=false, swarm.cronjob.schedule=@daily]").Web.Replicated);

    [Theory]
    [InlineData("labels: {skep.schedule: '0 0 30 2 *'}", "never fires")]
    [InlineData("labels: {skep.time-zone: UTC}", "only to a schedule")]
    [InlineData("labels: [swarm.cronjob.enable=true]", "has no schedule")]
    [InlineData("labels: [swarm.cronjob.enable=true, swarm.cronjob.schedule=@every 5m]", "use a step")]
    public void Are_rejected_with_their_line(string keys, string error) =>
        Assert.Matches($"^compose.yaml:4: .*{error}", Assert.Single(Translated.OfWeb(keys).Errors));
}
