using Docker.Swarmkit.V1;
using Google.Protobuf;
using Skep.Raft;

namespace Skep.Store.Durability;

/// <summary>The store as what the Raft group agrees on.</summary>
internal sealed class StoreStateMachine(ClusterStore store) : IStateMachine
{
    public void Apply(ulong index, ReadOnlyMemory<byte> command) => store.Apply(index, command.Span);

    public Func<Stream, CancellationToken, Task> CaptureSnapshot()
    {
        // Committed objects never change, so holding on to them is a snapshot; listing and encoding them can take its time.
        Func<Snapshot> captured = store.Capture();
        return (output, ct) =>
        {
            SnapshotStream.Write(captured(), output, ct);
            return Task.CompletedTask;
        };
    }

    public Task RestoreSnapshotAsync(ulong index, Stream snapshot, CancellationToken ct)
    {
        try
        {
            store.Restore(index, Snapshot.Parser.ParseFrom(snapshot));
        }
        catch (InvalidProtocolBufferException e)
        {
            throw new InvalidDataException($"snapshot {index} is not a valid store snapshot: {e.Message}", e);
        }
        return Task.CompletedTask;
    }
}
