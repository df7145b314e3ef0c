using Grpc.Core;
using Skep.V1;

namespace Swarmctl.Tests.Support;

/// <summary>The brokers that a manager knows.</summary>
public sealed class FakeStreams : StreamsOverview.StreamsOverviewBase
{
    public IReadOnlyList<BrokerRow> Rows { get; set; } = [];

    public List<TopicRow> AllTopics { get; } = [];

    /// <summary>null for a manager of an earlier version, which only lists brokers.</summary>
    public StreamsStatus? State { get; set; } = new();

    /// <summary>Called before each status is returned.</summary>
    public Action? OnStatus { get; set; }

    public override Task<StreamsStatus> Status(StreamsStatusRequest request, ServerCallContext context)
    {
        OnStatus?.Invoke();
        return State is null ? base.Status(request, context) : Task.FromResult(State);
    }

    public override Task<TopicRows> Topics(OverviewRequest request, ServerCallContext context) =>
        Task.FromResult(new TopicRows { Rows = { AllTopics.Skip((int)request.Offset).Take((int)request.Limit) } });

    public override Task<BrokerRows> Brokers(OverviewRequest request, ServerCallContext context) =>
        Task.FromResult(new BrokerRows { Rows = { Rows }, Total = (uint)Rows.Count });
}
