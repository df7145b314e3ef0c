using Skep.Streams.Managers;
using Skep.Streams.Metadata;
using Skep.Streams.Tests.Metadata;
using Skep.V1;

namespace Skep.Streams.Tests.Managers;

/// <summary>Brokers 1 and 2 restart as suspect replicas. Broker 1 has the longest log, and broker 3 had left the ISR before.</summary>
public sealed class The_start_offset_after_an_election
{
    private readonly ManagersAtWork _managers = new();
    private readonly LogEnd _elected = new() { LastEpoch = 2, EndOffset = 100 };
    private readonly LogEnd _suspect = new() { LastEpoch = 1, StartOffset = 40, EndOffset = 120 };
    private readonly LogEnd _outOfSync = new() { LastEpoch = 1, StartOffset = 70, EndOffset = 80 };

    [Fact]
    public void Is_that_of_the_other_suspect_replica_if_the_elected_log_was_salvaged() => Assert.Equal(40, Elect(wasSalvaged: true));

    [Fact]
    public void Is_not_raised_if_the_elected_log_was_not_salvaged() => Assert.Equal(0, Elect(wasSalvaged: false));

    [Fact]
    public void Is_not_raised_to_a_start_that_a_salvage_has_guessed()
    {
        _suspect.IsStartUncertain = true;

        Assert.Equal(0, Elect(wasSalvaged: true));
    }

    [Fact]
    public void Is_at_most_the_end_of_the_elected_log()
    {
        _suspect.StartOffset = 110;

        Assert.Equal(100, Elect(wasSalvaged: true));
    }

    [Fact]
    public void Is_not_raised_before_the_upgrade_is_finalized() => Assert.Equal(0, Elect(wasSalvaged: true, StreamsLevel.Third));

    private long Elect(bool wasSalvaged, int level = StreamsLevel.Fourth)
    {
        _managers.Do(new StreamsCommand { SetLevel = level });
        _managers.StartBrokers(3);
        _managers.Create("a", 1, [1, 2, 3]);
        Array.ForEach([3, 2, 1], broker => _managers.Miss(broker));
        Array.ForEach([1, 2, 3], RestartAsSuspect);

        var reports = new BrokerReports();
        foreach ((int broker, LogEnd log) in ((int, LogEnd)[])[(1, _elected), (2, _suspect), (3, _outOfSync)])
        {
            log.Partition = new() { Topic = Wire.Bytes(ManagersAtWork.Id(1)) };
            log.LeaderEpoch = _managers.Partition(1).LeaderEpoch;
            BrokerFault[] faults = wasSalvaged && broker == 1 ? [new() { Kind = BrokerFault.Types.Kind.CorruptJournal }] : [];
            reports.Put(broker, _managers.EpochOf(broker), new() { LogEnds = { log }, Faults = { faults } });
        }

        _managers.Do(Assert.Single(reports.DueElections(_managers.State)));
        Assert.Equal(1, _managers.Partition(1).Leader);
        return _managers.Partition(1).MinStartOffset;
    }

    private void RestartAsSuspect(int broker)
    {
        var start = new BrokerStart
        {
            Folder = Wire.Bytes(ManagersAtWork.Id((byte)broker)),
            FolderEpoch = _managers.EpochOf(broker),
            Level = StreamsLevel.Fourth,
            AllSuspect = true,
        };
        _managers.Do(new StreamsCommand { StartBroker = new StartBroker { NodeId = $"node {broker}", Start = start } });
        _managers.Serve(broker);
    }
}
