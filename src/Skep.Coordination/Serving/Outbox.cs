using Microsoft.Extensions.Logging;
using Skep.Coordination.Replication;

namespace Skep.Coordination.Serving;

/// <summary>
/// Work that a member defers until its lock is released: waking clients, sending writes and messages, ReadIndex requests and logging. It is
/// filled and taken under the member's lock.
/// </summary>
/// <param name="writes">Carries writes to the leader.</param>
/// <param name="readIndexDone">Called without the lock when the leader has responded for these reads, or with false if none did.</param>
internal sealed class Outbox(IConsensus consensus, WriteQueue writes, ILogger log, Action<List<WaitingRequest>, bool> readIndexDone)
{
    /// <summary>Up to this many clients are served on the current thread, because waking another costs more.</summary>
    private const int FewClients = 8;

    private Contents _filling = new();
    private Contents? _spare;

    /// <summary>There is something to send to a client, or it may send more.</summary>
    public void Wake(Connection connection)
    {
        if (!connection.IsToBeWoken)
        {
            connection.IsToBeWoken = true;
            _filling.Clients.Add(connection);
        }
    }

    /// <summary>A write for the leader.</summary>
    public void AddWrite(ReadOnlySpan<byte> write)
    {
        writes.Add(write);
        _filling.HasWrites = true;
    }

    /// <summary>A linearizable read, for which the leader's commit index is requested (ReadIndex).</summary>
    public void RequestReadIndex(WaitingRequest read) => _filling.Reads.Add(read);

    /// <summary>A message to another member.</summary>
    public void AddMessage(ulong member, byte[] message) => _filling.Messages.Add((member, message));

    /// <summary>Something to write to the log.</summary>
    public void AddNotice(Action<ILogger> notice) => _filling.Notices.Add(notice);

    /// <summary>Takes what is there, for <see cref="Send"/>.</summary>
    public Contents Take()
    {
        Contents taken = _filling;
        if (taken.IsEmpty)
        {
            return Contents.None;
        }
        foreach (Connection connection in taken.Clients)
        {
            connection.IsToBeWoken = false;
        }
        _filling = Interlocked.Exchange(ref _spare, null) ?? new();
        return taken;
    }

    /// <summary>Does all of it; to be called without the member's lock.</summary>
    public void Send(Contents contents)
    {
        if (contents == Contents.None)
        {
            return;
        }
        if (contents.HasWrites)
        {
            writes.Flush();
        }
        if (contents.Reads.Count > 0)
        {
            RequestReadIndex(contents.Reads);
        }
        foreach (Connection connection in contents.Clients)
        {
            connection.Link.Wake(here: contents.Clients.Count <= FewClients);
        }
        foreach ((ulong member, byte[] message) in contents.Messages)
        {
            consensus.SendAside(member, message);
        }
        foreach (Action<ILogger> notice in contents.Notices)
        {
            notice(log);
        }
        if (contents.TryClear())
        {
            // The next request fills this one again and allocates nothing.
            Volatile.Write(ref _spare, contents);
        }
    }

    // A method of its own: the closure would be allocated at the beginning of Send, for every request.
    private void RequestReadIndex(List<WaitingRequest> reads) => consensus.ReadIndex(done => readIndexDone(reads, done));

    /// <summary>The work queued while the lock was held once.</summary>
    internal sealed class Contents
    {
        public static readonly Contents None = new();
        private const int MaxClientsKept = 256;

        public bool HasWrites { get; set; }

        public List<Connection> Clients { get; } = new(0);

        public List<WaitingRequest> Reads { get; } = new(0);

        public List<(ulong Member, byte[] Message)> Messages { get; } = new(0);

        public List<Action<ILogger>> Notices { get; } = new(0);

        public bool IsEmpty => !HasWrites && Clients.Count == 0 && Reads.Count == 0 && Messages.Count == 0 && Notices.Count == 0;

        /// <summary>Empties it for another use, unless the list of reads is still in use or the list of clients grew large.</summary>
        public bool TryClear()
        {
            if (Reads.Count > 0 || Clients.Count > MaxClientsKept)
            {
                return false;
            }
            HasWrites = false;
            Clients.Clear();
            Messages.Clear();
            Notices.Clear();
            return true;
        }
    }
}
