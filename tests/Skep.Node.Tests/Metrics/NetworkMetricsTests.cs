using System.Diagnostics.Metrics;
using Skep.Networking.Model;
using Skep.Node.Metrics;

namespace Skep.Node.Tests.Metrics;

public sealed class NetworkMetricsTests
{
    [Fact]
    public void Problems_are_counted_by_kind()
    {
        using var meter = new Meter("test");
        NetworkProblem[] problems = [new(NetworkProblemKind.Port, "80"), new(NetworkProblemKind.Port, "81")];
        NetworkMetrics.Add(meter, () => new(7, 8, 9, problems));
        List<string> series = [];
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Meter == meter)
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        listener.SetMeasurementEventCallback<long>(
            (instrument, value, tags, _) => series.Add($"{instrument.Name}{(tags is [var tag] ? $"{tag}" : "")} {value}"));
        listener.Start();

        listener.RecordObservableInstruments();

        Assert.All(
            [
                "skep.network.problems[kind, port] 2", "skep.network.problems[kind, kernel] 0", "skep.network.table_index 7",
                "skep.network.table_entries 8", "skep.network.repairs 9",
            ],
            expected => Assert.Contains(expected, series));
    }
}
