using Skep.Manager.Endpoints.Table;

namespace Skep.Manager.Endpoints.Delivery;

/// <summary>The watchers of each topic. A watcher is notified once per update that it takes, however often the topic changes.</summary>
internal sealed class Subscriptions
{
    private readonly Dictionary<Topic, HashSet<Watcher>> _all = [];
    private readonly Dictionary<Topic, HashSet<Watcher>> _upToDate = [];

    public IEnumerable<Watcher> Of(Topic topic) => _all.GetValueOrDefault(topic) ?? Enumerable.Empty<Watcher>();

    public void Add(Topic topic, Watcher watcher) => Add(_all, topic, watcher);

    /// <summary>Records that a watcher was sent all of a topic, so that the next change notifies it.</summary>
    public void MarkUpToDate(Topic topic, Watcher watcher) => Add(_upToDate, topic, watcher);

    public void Remove(Topic topic, Watcher watcher)
    {
        Remove(_all, topic, watcher);
        Remove(_upToDate, topic, watcher);
    }

    /// <summary>Notifies the watchers that do not know yet that a topic has changed.</summary>
    public void NoteChange(Topic topic)
    {
        if (_upToDate.Remove(topic, out HashSet<Watcher>? watchers))
        {
            foreach (Watcher watcher in watchers)
            {
                watcher.NoteChange(topic);
            }
        }
    }

    private static void Add(Dictionary<Topic, HashSet<Watcher>> sets, Topic topic, Watcher watcher) =>
        (sets.GetValueOrDefault(topic) ?? (sets[topic] = [])).Add(watcher);

    private static void Remove(Dictionary<Topic, HashSet<Watcher>> sets, Topic topic, Watcher watcher)
    {
        if (sets.TryGetValue(topic, out HashSet<Watcher>? watchers) && watchers.Remove(watcher) && watchers.Count == 0)
        {
            sets.Remove(topic);
        }
    }
}
