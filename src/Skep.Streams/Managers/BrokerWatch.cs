using Skep.Streams.Metadata;

namespace Skep.Streams.Managers;

/// <summary>
/// Decides which brokers to fence: those that are silent, and those that disconnected and did not return. It is pure; the leading manager
/// passes in the events.
/// </summary>
internal sealed class BrokerWatch
{
    /// <summary>A live broker sends heartbeats much more often, even on a busy machine.</summary>
    public static readonly TimeSpan MaxSilence = TimeSpan.FromSeconds(4);

    /// <summary>How long a disconnected broker whose node seems to be gone is still considered alive.</summary>
    public static readonly TimeSpan MaxAbsence = TimeSpan.FromMilliseconds(150);

    private readonly Dictionary<int, Contact> _contacts = [];

    /// <summary>A broker has made a connection, which replaces a former one.</summary>
    public void Connect(int broker, long epoch, object connection, TimeSpan now)
    {
        if (!_contacts.TryGetValue(broker, out Contact contact) || contact.Epoch <= epoch)
        {
            _contacts[broker] = new Contact(epoch, connection, now);
        }
    }

    /// <summary>Records a message from a broker. Late messages on an earlier connection are ignored.</summary>
    public void Hear(int broker, long epoch, object connection, TimeSpan now)
    {
        if (!_contacts.TryGetValue(broker, out Contact contact) || contact.Connection is null || contact.Connection == connection)
        {
            Connect(broker, epoch, connection, now);
        }
    }

    /// <summary>A connection has ended. The broker may have made another one before that.</summary>
    public void Lose(int broker, long epoch, object connection, TimeSpan now)
    {
        if (_contacts.TryGetValue(broker, out Contact contact) && contact.Epoch == epoch && contact.Connection == connection)
        {
            _contacts[broker] = new Contact(epoch, null, now);
        }
    }

    /// <summary>Restarts every broker's timeout, because this manager was paused.</summary>
    public void ResetTimeouts(TimeSpan now)
    {
        foreach ((int broker, Contact contact) in _contacts.ToArray())
        {
            _contacts[broker] = contact with { Since = now };
        }
    }

    /// <summary>Resets the state after a leader change.</summary>
    public void Clear() => _contacts.Clear();

    /// <summary>The brokers that are alive in the metadata, and must be fenced.</summary>
    /// <param name="metadata">The cluster metadata.</param>
    /// <param name="seemsGone">
    /// Whether a broker's node seems to be gone. If not, its connection may have ended with the manager that forwarded it, and the broker
    /// gets the same timeout as a silent one.
    /// </param>
    public IEnumerable<(int Broker, long Epoch)> Missing(StreamsMetadata metadata, Func<string, bool> seemsGone, TimeSpan now)
    {
        foreach (Broker broker in metadata.Brokers.Values)
        {
            if (!broker.Record.IsAlive)
            {
                continue;
            }

            if (!_contacts.TryGetValue(broker.Id, out Contact contact) || contact.Epoch != broker.Record.Epoch)
            {
                _contacts[broker.Id] = new Contact(broker.Record.Epoch, null, now);
            }
            else if (now - contact.Since > (contact.Connection is null && seemsGone(broker.NodeId) ? MaxAbsence : MaxSilence))
            {
                yield return (broker.Id, broker.Record.Epoch);
            }
        }
    }

    private readonly record struct Contact(long Epoch, object? Connection, TimeSpan Since);
}
