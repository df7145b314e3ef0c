using Grpc.Core;
using Skep.V1;

namespace Swarmctl.Tests.Support;

/// <summary>The brokers that a manager knows.</summary>
public sealed class FakeStreams : StreamsOverview.StreamsOverviewBase
{
    public IReadOnlyList<BrokerRow> Rows { get; set; } = [];

    public override Task<BrokerRows> Brokers(OverviewRequest request, ServerCallContext context) =>
        Task.FromResult(new BrokerRows { Rows = { Rows } });
}
