using Docker.Swarmkit.V1;
using Google.Protobuf;
using Skep.Raft;
using Skep.Store.Format;

namespace Skep.Store.Durability;

/// <summary>The store as what the Raft group agrees on.</summary>
internal sealed class StoreStateMachine(ClusterStore store) : IStateMachine
{
    public void Apply(ulong index, ReadOnlyMemory<byte> command) => store.Apply(index, command.Span);

    public Func<Stream, CancellationToken, Task> CaptureSnapshot()
    {
        // Committed objects never change, so holding on to them is a snapshot; listing and encoding them can take its time.
        (Func<Snapshot> captured, int format) = (store.Capture(), store.Format);
        return (output, ct) =>
        {
            if (format >= StoreFormat.Compact)
            {
                CompactSnapshot.Write(ClusterStore.ObjectsOf(captured()), format, output, ct);
            }
            else
            {
                SnapshotStream.Write(captured(), output, ct);
            }
            return Task.CompletedTask;
        };
    }

    public async Task RestoreSnapshotAsync(ulong index, Stream snapshot, CancellationToken ct)
    {
        byte[] header = new byte[StoreFormat.HeaderBytes];
        int length = await snapshot.ReadAtLeastAsync(header, header.Length, throwOnEndOfStream: false, ct);
        try
        {
            int format = StoreFormat.Of(header.AsSpan(0, length));
            if (format >= StoreFormat.Compact)
            {
                store.Restore(index, [.. CompactSnapshot.Read(snapshot)], format);
                return;
            }

            // Format 1 has no header, and the stream cannot seek.
            using var whole = new MemoryStream();
            whole.Write(header, 0, length);
            await snapshot.CopyToAsync(whole, ct);
            whole.Position = 0;
            store.Restore(index, Snapshot.Parser.ParseFrom(whole));
        }
        catch (InvalidProtocolBufferException e)
        {
            throw new InvalidDataException($"snapshot {index} is not a valid store snapshot: {e.Message}", e);
        }
    }
}
