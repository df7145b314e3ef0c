using System.Collections.Concurrent;
using Skep.Kafka;
using Skep.Streams.Replication;
using Skep.Streams.Sending;
using Skep.Streams.Storage;

namespace Skep.Streams.Brokers;

/// <summary>Serves a follower on another broker: reads its fetch requests, and sends records as they arrive.</summary>
internal sealed class FollowerLink : FrameSender, IFollowerLink
{
    private const int BudgetBytes = 4 * 1024 * 1024;
    private const int PieceBytes = 1024 * 1024;
    private const int FirstPieceBytes = 32 * 1024;

    private readonly Stream _stream;
    private readonly Func<PartitionId, Replica?> _find;
    private readonly FrameReader _frames;
    private readonly int _broker;
    private readonly long _epoch;
    private readonly ConcurrentQueue<(PartitionId Partition, Replica? Replica, ReplicaRequest Request)> _ready = [];
    private readonly HashSet<Replica> _fetched = [];
    private PeerPurpose _purpose;
    private int _pieceBytes = FirstPieceBytes;

    /// <param name="find">Finds a partition of this broker.</param>
    /// <param name="epoch">Its broker epoch.</param>
    public FollowerLink(Stream stream, FrameReader frames, Func<PartitionId, Replica?> find, int broker, long epoch)
        : base(stream) => (_stream, _frames, _find, _broker, _epoch) = (stream, frames, find, broker, epoch);

    /// <summary>Serves until the follower goes away.</summary>
    /// <exception cref="KafkaFormatException">The follower violates the protocol.</exception>
    public async Task RunAsync(PeerPurpose purpose, CancellationToken ct)
    {
        _purpose = purpose;
        try
        {
            while (await _frames.NextAsync(ct) is { } frame)
            {
                using var outgoing = Outgoing.Defer();
                Take(frame);
            }
        }
        finally
        {
            foreach (Replica replica in _fetched)
            {
                replica.Lose(this);
            }
        }
    }

    public void Respond(Replica replica, ReplicaRequest request)
    {
        _ready.Enqueue((replica.Id, replica, request));
        Outgoing.Add(this);
    }

    protected override void Fill(KafkaWriter writer)
    {
        if (_ready.IsEmpty)
        {
            return;
        }

        // A read may find corrupt records, which fails the requests that wait for them.
        using var outgoing = Outgoing.Defer();
        int frame = writer.BeginFrame();
        while (writer.Length < BudgetBytes && _ready.TryDequeue(out (PartitionId Partition, Replica? Replica, ReplicaRequest Request) next))
        {
            Write(writer, next.Partition, next.Replica, next.Request);
        }

        writer.EndFrame(frame);
    }

    protected override void OnBroken() => _stream.Dispose();

    private void Take(ReadOnlyMemory<byte> frame)
    {
        var reader = new KafkaReader(frame);
        while (reader.Left > 0)
        {
            (PartitionId partition, ReplicaRequest request) = PeerMessages.ReadRequest(ref reader, _broker, _epoch, _purpose);
            if (_find(partition) is { } replica)
            {
                _fetched.Add(replica);
                replica.HandleFetch(request, this);
            }
            else
            {
                // The follower learned of the partition before this broker did.
                _ready.Enqueue((partition, null, request));
                Outgoing.Add(this);
            }
        }
    }

    // The records are read directly into the frame, after the response header and their length.
    private void Write(KafkaWriter writer, PartitionId partition, Replica? replica, ReplicaRequest request)
    {
        int start = writer.Length;
        int records = start + PeerMessages.ResponseBytes(_purpose) + sizeof(int);
        while (true)
        {
            writer.Room(records - start);
            int length = 0;
            LeaderResponse response = replica?.BuildResponse(request, writer.Room(_pieceBytes), out length)
                ?? new LeaderResponse(new ReplicaResponse(request, ReplicaResult.OtherEpoch, 0), 0, HasMore: false);
            writer.GiveBack(writer.Length - start);
            if (length < 0)
            {
                _pieceBytes = -length;
                continue;
            }

            PeerMessages.Write(writer, partition, response, _purpose);
            writer.Int32(length);
            writer.Room(length);
            _pieceBytes = Math.Clamp(2 * length, FirstPieceBytes, PieceBytes);
            return;
        }
    }
}
