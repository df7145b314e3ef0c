using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Skep.Streams.Brokers;
using Skep.Streams.Managers;
using Skep.Streams.Metadata;
using Skep.Streams.Storage;
using Skep.Streams.Tests.Metadata;
using Skep.V1;

namespace Skep.Streams.Tests.Brokers;

/// <summary>What a broker does with the records of a partition that has moved away, also after a restore from a backup.</summary>
public sealed class Partitions_that_others_have_instead : IAsyncDisposable
{
    private static readonly PartitionId Id = new(ManagersAtWork.Id(1), 0);

    private readonly string _directory = Directory.CreateTempSubdirectory("skep-streams-").FullName;
    private readonly ManagersAtWork _managers = new();
    private LocalBroker _broker;

    public Partitions_that_others_have_instead()
    {
        _managers.StartBrokers(4);
        _managers.Create("a", 1, [1, 2, 3]);
        _broker = Open();
        Begin();
        _broker.Find(Id)!.Append(Batches.Of("one"), acks: 1, TimeSpan.MaxValue, new Write());
    }

    private IManagersListener Heard => _broker;

    public async ValueTask DisposeAsync()
    {
        await _broker.DisposeAsync();
        Directory.Delete(_directory, recursive: true);
    }

    [Fact]
    public async Task Are_deleted_and_remembered()
    {
        MoveAway();
        Heard.OnMetadata(_managers.State);

        Assert.Null(_broker.Find(Id));
        await RestartAsync();
        Assert.Equal(Wire.Bytes(Id.Topic), Assert.Single(Heard.Start.GivenAway).Topic);
        Assert.Empty(Directory.GetFiles(_directory, $"{Id}.*.log"));
    }

    [Fact]
    public void Are_forgotten_when_the_managers_count_on_the_broker_again()
    {
        MoveAway();
        Heard.OnMetadata(_managers.State);
        Assert.Single(Heard.Start.GivenAway);
        _managers.Move(1, 1, 2, 3);
        Heard.OnMetadata(_managers.State);

        Assert.Equal(0, _broker.Find(Id)!.End);
        Assert.Empty(Heard.Start.GivenAway);
    }

    /// <summary>The backup says that the broker is in sync, and it has nothing any more.</summary>
    [Fact]
    public async Task Are_not_led_by_the_broker_after_a_restore()
    {
        StreamsMetadata backup = _managers.State;
        MoveAway();
        Heard.OnMetadata(_managers.State);
        await RestartAsync();

        (StreamsRecords changes, _) = StreamsRules.Apply(
            backup, new StreamsCommand { StartBroker = new StartBroker { NodeId = "node 1", Start = Heard.Start } }, 1000);

        Assert.Equal([2, 3], backup.With(changes).Find(Id.Topic)!.Partitions[0].InSync);
    }

    /// <summary>The partition came to the broker after the backup, and perhaps nobody else has its records.</summary>
    [Fact]
    public async Task Are_kept_if_only_a_backup_says_so()
    {
        var backup = new StreamsBackup();
        MoveAway();
        backup.Records.AddRange(_managers.State.ToRecords());
        _ = RestoredStreams.Groups(backup);
        StreamsMetadata restored = StreamsMetadata.Empty.With(new StreamsRecords { IsWhole = true, Records = { backup.Records } });
        await RestartAsync(begins: false);
        Heard.OnStarted(new BrokerIdentity(1, 2000, "cluster"));
        Heard.OnMetadata(restored);

        Assert.Empty(Heard.Start.GivenAway);
        Assert.Single(Directory.GetFiles(_directory, $"{Id}.*.log"));
    }

    private void MoveAway()
    {
        _managers.Move(1, 2, 3, 4);
        _managers.ChangeInSync(1, 0, 1, 2, 3, 4);
        Assert.DoesNotContain(1, _managers.Partition(1).Replicas);
    }

    private void Begin()
    {
        Heard.OnStarted(new BrokerIdentity(1, _managers.EpochOf(1), "cluster"));
        Heard.OnMetadata(_managers.State);
    }

    private async Task RestartAsync(bool begins = true)
    {
        await _broker.DisposeAsync();
        _broker = Open();
        if (begins)
        {
            Begin();
        }
    }

    private LocalBroker Open() => new(
        new StreamsBrokerOptions
        {
            Directory = _directory,
            Listen = new IPEndPoint(IPAddress.Loopback, 0),
            ListenPeers = new IPEndPoint(IPAddress.Loopback, 0),
            PeersHost = "127.0.0.1",
            ConnectManagers = static _ => throw new IOException("there are no managers here"),
            DialPeer = static (_, _, _) => throw new IOException("there are no other brokers here"),
            AcceptPeer = static (_, _) => throw new IOException("there are no other brokers here"),
        },
        new FakeTimeProvider(),
        NullLogger.Instance);
}
