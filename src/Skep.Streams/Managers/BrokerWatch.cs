using Skep.Streams.Metadata;

namespace Skep.Streams.Managers;

/// <summary>
/// Which brokers are to be given up: those that are silent, and those whose connection has ended and not come back. It is pure; the
/// managers' leader tells it what it hears.
/// </summary>
internal sealed class BrokerWatch
{
    /// <summary>A broker that is alive says so much more often, even on a busy machine.</summary>
    public static readonly TimeSpan MaxSilence = TimeSpan.FromSeconds(4);

    /// <summary>The time after which a broker counts as dead whose connection has ended and whose node seems to be gone.</summary>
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

    /// <summary>A broker is heard. What comes late by a former connection says nothing.</summary>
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

    /// <summary>Gives every broker its full time again, because this manager could not listen.</summary>
    public void Pardon(TimeSpan now)
    {
        foreach ((int broker, Contact contact) in _contacts.ToArray())
        {
            _contacts[broker] = contact with { Since = now };
        }
    }

    /// <summary>Begins anew, as another manager leads.</summary>
    public void Clear() => _contacts.Clear();

    /// <summary>The brokers that are alive by the metadata, and are to be given up.</summary>
    /// <param name="metadata">What the managers have agreed on.</param>
    /// <param name="seemsGone">
    /// Whether a broker's node seems to be gone. If not, its connection may have ended with the manager that it led by, and the broker has
    /// as long to come back as a silent one.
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
