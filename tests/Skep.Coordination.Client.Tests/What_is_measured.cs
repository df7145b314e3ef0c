using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.Metrics;
using Skep.Coordination.Client.Tests.Infrastructure;

namespace Skep.Coordination.Client.Tests;

[Needs("zookeeper", "default-jre-headless")]
public sealed class What_is_measured(ServerFixture fixture) : ServerTest(fixture)
{
    [Fact]
    public async Task Each_operation_has_a_span_and_a_duration_while_somebody_listens()
    {
        CoordinationClient client = await ConnectAsync();
        string own = $"/measured-{Guid.NewGuid():N}";
        var spans = new ConcurrentQueue<Activity>();
        var durations = new ConcurrentQueue<Dictionary<string, object?>>();
        using var activities = new ActivityListener
        {
            ShouldListenTo = static source => source.Name == CoordinationTelemetry.Name,
            Sample = static (ref ActivityCreationOptions<ActivityContext> _) => ActivitySamplingResult.AllData,
            ActivityStopped = spans.Enqueue,
        };
        using var meters = new MeterListener
        {
            InstrumentPublished = static (instrument, listener) =>
            {
                if (instrument.Meter.Name == CoordinationTelemetry.Name)
                {
                    listener.EnableMeasurementEvents(instrument);
                }
            },
        };
        meters.SetMeasurementEventCallback<double>((_, _, tags, _) => durations.Enqueue(new Dictionary<string, object?>(tags.ToArray())));
        meters.Start();
        ActivitySource.AddActivityListener(activities);

        await client.CreateAsync(own);
        await Assert.ThrowsAsync<CoordinationException>(() => client.GetDataAsync(own + "/missing"));

        // Others measure too while this test listens.
        Activity[] seen = [.. spans.Where(
            s => s.GetTagItem("zookeeper.path") is string path && path.StartsWith(own, StringComparison.Ordinal))];
        Assert.Equal(["create", "getData"], seen.Select(static s => s.OperationName));
        Assert.All(seen, static s => Assert.Equal((ActivityKind.Client, "zookeeper"), (s.Kind, s.GetTagItem("db.system.name"))));
        Assert.Equal((ActivityStatusCode.Unset, ActivityStatusCode.Error), (seen[0].Status, seen[1].Status));
        Assert.Equal("NoNode", seen[1].GetTagItem("error.type"));
        Assert.Contains(
            durations,
            static tags => (string?)tags["db.operation.name"] == "getData" && (string?)tags.GetValueOrDefault("error.type") == "NoNode"
                && tags["server.address"] is string && tags["server.port"] is int);
    }
}
