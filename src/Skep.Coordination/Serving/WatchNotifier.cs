using Skep.Coordination.Tree;
using Skep.Coordination.Watches;
using Skep.Jute;

namespace Skep.Coordination.Serving;

/// <summary>Sends watch events to clients.</summary>
internal sealed class WatchNotifier(
    WatchTable watches, ClientTable clients, ConnectionCloser closer, MemberStats stats, Outbox outbox)
{
    private const int EventXid = -1;

    /// <summary>The session state in events: ZooKeeper's SyncConnected.</summary>
    private const int Connected = 3;

    /// <summary>Notifies the watchers of the changes.</summary>
    public void Changed(Change change)
    {
        if (watches.Count == 0)
        {
            return;
        }
        foreach (WatchEvent fired in watches.Fire(change, clients.MayRead))
        {
            if (clients.OfSession(fired.SessionId) is { } connection)
            {
                Notify(connection, fired);
            }
        }
    }

    /// <summary>Sends one event to one client.</summary>
    public void Notify(Connection connection, WatchEvent fired)
    {
        connection.Reply(
            EventXid,
            -1,
            ErrorCode.Ok,
            fired,
            static (WatchEvent e, ref JuteWriter w) => new WatcherEvent(e.Type, Connected, e.Path).Write(ref w));
        stats.WatchesFired++;
        outbox.Wake(connection);
        if (connection.OutLength > ConnectionCloser.MaxOutBytes)
        {
            closer.RejectNotReading(connection);
        }
    }
}
