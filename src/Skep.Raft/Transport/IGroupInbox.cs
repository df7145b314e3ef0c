using Skep.Raft.Consensus;

namespace Skep.Raft.Transport;

/// <summary>Receives the messages that peers send to a group.</summary>
internal interface IGroupInbox
{
    /// <summary>
    /// Queues a message. It is dropped if the group is closed or its queue is full: Raft sends it again, and the stream is shared with
    /// other groups, so it must not wait for a slow one.
    /// </summary>
    bool TryReceive(Message message);

    /// <summary>Handles an application message, on the thread that reads from the peer.</summary>
    void ReceiveAside(ulong from, ReadOnlyMemory<byte> bytes);

    /// <summary>Handles the queued messages, on this thread unless another is running the group's turn.</summary>
    void Handle();

    /// <summary>The last stream that brought a peer's messages has ended, as it does when its process dies.</summary>
    void StreamEnded(ulong member);

    /// <summary>Receives a snapshot into a file that is complete and durable on return.</summary>
    /// <param name="snapshot">Its metadata.</param>
    /// <param name="copy">Writes the bytes.</param>
    /// <returns>false if it is not needed, or cannot be received now.</returns>
    Task<bool> ReceiveSnapshotAsync(SnapshotMeta snapshot, Func<Stream, Task> copy);
}
