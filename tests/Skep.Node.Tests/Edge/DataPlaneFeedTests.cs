using System.Threading.Channels;
using Grpc.Core;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Skep.Networking.Model;
using Skep.Node.Edge;
using Skep.V1;
using static Skep.Node.Tests.Edge.EdgeSamples;

namespace Skep.Node.Tests.Edge;

public sealed class DataPlaneFeedTests
{
    private const string Web = "skep/web 198.51.100.1:80/Tcp 192.0.2.11*1";

    private readonly FakeTimeProvider _time = new();
    private readonly FakeDataPlane _dataPlane = new();
    private readonly List<IReadOnlyList<NetworkProblem>> _reports = [];
    private readonly DataPlaneFeed _feed;
    private bool _hasDataPath = true;

    public DataPlaneFeedTests() =>
        _feed = new(Dsr, "one", "/run/dataplane.sock", () => _hasDataPath, _reports.Add, _time, NullLogger.Instance);

    [Fact]
    public async Task The_table_stays_until_the_node_knows_the_published_ports()
    {
        _dataPlane.Active = new() { Version = 3, Services = { Own("skep/web", 80) } };
        await ReconcileAsync();
        Assert.Single(_dataPlane.Active.Services);

        _feed.SetPorts([]);
        await ReconcileAsync();
        Assert.Empty(_dataPlane.Active.Services);
    }

    [Fact]
    public async Task An_unchanged_table_is_not_applied_again()
    {
        _feed.SetPorts([Port("web", 80, (11, 1))]);
        await ReconcileAsync();
        await ReconcileAsync();
        _feed.SetPorts([Port("web", 80, (11, 1))]);
        await ReconcileAsync();

        Assert.Equal([Web], _dataPlane.Active.Lines());
        Assert.Equal(1UL, _dataPlane.Active.Version);
        Assert.Empty(_reports);
    }

    [Fact]
    public async Task A_drained_backend_is_removed_without_another_change_of_the_ports()
    {
        _feed.SetPorts([Port("web", 80, (11, 1), (12, 1))]);
        await ReconcileAsync();
        _feed.SetPorts([Port("web", 80, (11, 1))]);
        await ReconcileAsync();
        Assert.Equal([$"{Web} 192.0.2.12*drain"], _dataPlane.Active.Lines());

        await ReconcileAsync();
        Assert.Equal([Web], _dataPlane.Active.Lines());
    }

    [Fact]
    public async Task A_table_that_the_user_applies_at_the_same_time_is_not_lost()
    {
        _dataPlane.BeforeNextApply = () => _dataPlane.Active = new() { Version = 1, Denied = { "203.0.113.9" } };
        _feed.SetPorts([Port("web", 80, (11, 1))]);
        await ReconcileAsync();

        Assert.Equal(["203.0.113.9"], _dataPlane.Active.Denied);
        Assert.Equal([Web], _dataPlane.Active.Lines());
        Assert.Empty(_reports);
    }

    [Theory]
    [InlineData(StatusCode.Unavailable, "cannot update its table at /run/dataplane.sock: Unavailable. Start swarmd dataplane")]
    [InlineData(StatusCode.DeadlineExceeded, "does not respond at /run/dataplane.sock")]
    [InlineData(StatusCode.InvalidArgument, "keeps its previous table: the reason")]
    public async Task A_failure_is_reported_once_and_cleared_by_a_successful_retry(StatusCode code, string expected)
    {
        _feed.SetPorts([Port("web", 80, (11, 1))]);
        for (int i = 0; i < 2; i++)
        {
            _dataPlane.BeforeNextApply = () => throw new RpcException(new Status(code, "the reason"));
            await ReconcileAsync();
        }
        Assert.Contains(expected, Assert.Single(Assert.Single(_reports)).Text, StringComparison.Ordinal);

        await ReconcileAsync();
        Assert.Equal([Web], _dataPlane.Active.Lines());
        Assert.Empty(_reports[^1]);
    }

    [Fact]
    public async Task Direct_server_return_without_a_data_path_is_reported()
    {
        _hasDataPath = false;
        _feed.SetPorts([]);
        await ReconcileAsync();

        Assert.Contains("this node has no data path", Assert.Single(_feed.Problems).Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_node_whose_Ethernet_address_stays_unknown_is_reported_until_it_responds()
    {
        var backend = new BackendStats { Address = "192.0.2.11", Why = "192.0.2.11 does not respond on eth1" };
        _feed.SetPorts([Port("web", 80, (11, 1))]);
        await ReconcileAsync();

        _dataPlane.Statistics.Services.Add(new ServiceStats { Name = "skep/web", Backends = { backend } });
        _time.Advance(DataPlaneFeed.StatsPeriod);
        await ReconcileAsync();
        Assert.Empty(_reports);
        _time.Advance(SilentBackends.Grace);
        await ReconcileAsync();
        Assert.Contains("to 1 node: 192.0.2.11 does not respond on eth1", Assert.Single(_feed.Problems).Text, StringComparison.Ordinal);

        backend.Why = "";
        await ReconcileAsync();
        Assert.Empty(_feed.Problems);
    }

    [Fact(Timeout = 60_000)]
    public async Task Changes_are_applied_immediately_and_a_lost_table_after_one_period()
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        Task running = _feed.RunAsync(_dataPlane, stop.Token);
        _feed.SetPorts([Port("web", 80, (11, 1))]);
        Assert.Equal([Web], (await _dataPlane.Applied.Reader.ReadAsync(stop.Token)).Lines());

        _dataPlane.Active = new();
        _time.Advance(DataPlaneFeed.Period);
        Assert.Equal([Web], (await _dataPlane.Applied.Reader.ReadAsync(stop.Token)).Lines());

        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
    }

    private Task ReconcileAsync() => _feed.ReconcileAsync(_dataPlane, TestContext.Current.CancellationToken);

    private sealed class FakeDataPlane : V1.DataPlane.DataPlaneClient
    {
        public DataPlaneTable Active { get; set; } = new();

        public DataPlaneStats Statistics { get; } = EdgeSamples.Stats();

        public Action? BeforeNextApply { get; set; }

        public Channel<DataPlaneTable> Applied { get; } = Channel.CreateUnbounded<DataPlaneTable>();

        public override AsyncUnaryCall<DataPlaneTable> TableAsync(TableRequest request, CallOptions options) => Respond(Active.Clone());

        public override AsyncUnaryCall<DataPlaneStats> StatsAsync(DataPlaneStatsRequest request, CallOptions options) =>
            Respond(Statistics.Clone());

        public override AsyncUnaryCall<ApplyResponse> ApplyAsync(ApplyRequest request, CallOptions options)
        {
            (Action? before, BeforeNextApply) = (BeforeNextApply, null);
            before?.Invoke();
            DataPlaneTable table = request.Table.Clone();
            table.Version = table.Version == 0 ? Active.Version + 1 : table.Version;
            Active = table.Version > Active.Version ? table : throw new RpcException(new Status(StatusCode.FailedPrecondition, "stale"));
            Applied.Writer.TryWrite(table);
            return Respond(new ApplyResponse { Version = table.Version });
        }

        private static AsyncUnaryCall<T> Respond<T>(T response) =>
            new(Task.FromResult(response), Task.FromResult(new Metadata()), () => Status.DefaultSuccess, () => [], () => { });
    }
}
