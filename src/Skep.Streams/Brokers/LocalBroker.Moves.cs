using Microsoft.Extensions.Logging;
using Skep.Streams.Metadata;
using Skep.Streams.Replication;
using Skep.Streams.Storage;
using Skep.V1;

namespace Skep.Streams.Brokers;

/// <summary>What the broker does about partitions that come and go.</summary>
internal sealed partial class LocalBroker
{
    // Whether records that other brokers have instead could not go, because the disk is full.
    private bool _hasLeftovers;

    // From the moment on in which the managers count on a copy, it must not be taken for one that was given away.
    private void TakeBack(StreamsMetadata before, StreamsMetadata now) =>
        _directory.GivenAway.Remove([.. _directory.GivenAway.All.Where(id =>
        now.Find(id.Topic) is { } topic && !ReferenceEquals(before.Find(id.Topic), topic) && id.Index < topic.Partitions.Length
        && topic.Partitions[id.Index].Replicas.Contains(Self!.Id))]);

    // What other brokers have instead goes. A state from before this broker's start never comes here, and older ones than the last are
    // passed over, so it has nothing that others need.
    private void GiveAway(StreamsMetadata before, StreamsMetadata now)
    {
        var gone = new List<PartitionId>();
        foreach (PartitionId id in _directory.Logs.Select(static l => l.Id))
        {
            if (now.Find(id.Topic) is not { } topic || ReferenceEquals(before.Find(id.Topic), topic) || id.Index >= topic.Partitions.Length)
            {
                continue;
            }

            PartitionState state = topic.Partitions[id.Index];
            if (!state.Replicas.Contains(Self!.Id) && !(Find(id)?.State?.Version > state.Version))
            {
                Leave(id);
                if (state.Leader != PartitionState.NoLeader && state.Left.Contains(Self.Id)
                    && (_directory.HasRecords(id) || !_directory.GivenAway.Contains(id)))
                {
                    gone.Add(id);
                }
            }
        }

        _hasLeftovers = gone.Count > 0 && !_directory.GiveAway(gone);
        if (gone.Count > 0 && !_hasLeftovers)
        {
            string first = $"{now.Find(gone[0].Topic)!.Name}-{gone[0].Index}";
            LogGivenAway(_logger, gone.Count, first);
        }
    }

    private static PartitionKey Key(PartitionId id) => new() { Topic = Wire.Bytes(id.Topic), Index = id.Index };

    [LoggerMessage(
        EventId = 2641, Level = LogLevel.Information,
        Message = "{Count} partitions, including {Partition}, were reassigned to other brokers: deleting the local replicas")]
    private static partial void LogGivenAway(ILogger logger, int count, string partition);
}
