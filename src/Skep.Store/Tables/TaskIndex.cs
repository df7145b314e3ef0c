using System.Runtime.InteropServices;

namespace Skep.Store.Tables;

/// <summary>Tasks by a key. Most slots have one task, so a group gets a dictionary only with its second.</summary>
/// <param name="absent">The key of the tasks that are not indexed.</param>
internal sealed class TaskIndex<TKey>(Func<SwarmTask, TKey> keyOf, TKey absent)
    where TKey : notnull, IEquatable<TKey>
{
    private readonly Dictionary<TKey, object> _groups = [];

    public IEnumerable<SwarmTask> Of(TKey key) => _groups.GetValueOrDefault(key) switch
    {
        Dictionary<string, SwarmTask> several => several.Values,
        SwarmTask only => [only],
        _ => [],
    };

    public void Move(SwarmTask? old, SwarmTask? now)
    {
        (TKey from, TKey to) = (old is null ? absent : keyOf(old), now is null ? absent : keyOf(now));
        if (!from.Equals(absent) && !from.Equals(to))
        {
            Remove(from, old!.Id);
        }
        if (!to.Equals(absent))
        {
            Put(to, now!);
        }
    }

    private void Remove(TKey key, string id) =>
        _ = _groups[key] is Dictionary<string, SwarmTask> { Count: > 1 } several ? several.Remove(id) : _groups.Remove(key);

    private void Put(TKey key, SwarmTask task)
    {
        ref object? group = ref CollectionsMarshal.GetValueRefOrAddDefault(_groups, key, out _);
        switch (group)
        {
            case Dictionary<string, SwarmTask> several:
                several[task.Id] = task;
                break;
            case SwarmTask other when other.Id != task.Id:
                group = new Dictionary<string, SwarmTask>(StringComparer.Ordinal) { [other.Id] = other, [task.Id] = task };
                break;
            default:
                group = task;
                break;
        }
    }
}
