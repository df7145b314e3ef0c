using System.Collections.Concurrent;
using Skep.Raft.Consensus;
using Skep.Raft.Log;
using Skep.Raft.Transport;

namespace Skep.Raft;

/// <summary>Sends snapshots to members that need entries which this one has compacted, and receives them from the leader.</summary>
/// <param name="gate">Held while a snapshot's file is written, since a group has one at a time.</param>
/// <param name="sent">Gets whether a snapshot reached a member.</param>
internal sealed class PeerSnapshots(ulong group, RaftLog log, RaftTransport transport, SemaphoreSlim gate, Action<ulong, bool> sent)
{
    private readonly ConcurrentDictionary<ulong, Task> _sending = [];

    /// <summary>Completes when no snapshot is being sent.</summary>
    public Task Idle => Task.WhenAll(_sending.Values);

    /// <summary>Starts sending a snapshot, unless one is already in flight to that member and will report its own outcome.</summary>
    public void Send(Message message, CancellationToken ct)
    {
        if (!_sending.TryGetValue(message.To, out Task? sending) || sending.IsCompleted)
        {
            _sending[message.To] = Task.Run(() => SendAsync(message, ct), CancellationToken.None);
        }
    }

    /// <summary>Writes a snapshot that the leader sends. Returns whether it is on disk.</summary>
    public async Task<bool> ReceiveAsync(SnapshotMeta snapshot, Func<Stream, Task> copy)
    {
        if (!await gate.WaitAsync(0))
        {
            return false;
        }

        try
        {
            SnapshotWriter file = log.CreateSnapshot(
                group, snapshot.Index, snapshot.Term, snapshot.ConfigurationIndex, snapshot.Configuration.Encode());
            await using (file)
            {
                await copy(file);
                file.Commit();
            }

            return true;
        }
        finally
        {
            gate.Release();
        }
    }

    private async Task SendAsync(Message message, CancellationToken ct)
    {
        bool arrived = false;
        try
        {
            SnapshotReader file = log.OpenSnapshot(group, message.Snapshot!.Index);
            await using (file)
            {
                arrived = await transport.SendSnapshotAsync(message.To, group, message, file, ct);
            }
        }
        catch (Exception)
        {
            // A newer snapshot has replaced it, or the group is closed. The core sends another if the member still needs one.
        }

        sent(message.To, arrived);
    }
}
