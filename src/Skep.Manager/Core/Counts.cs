namespace Skep.Manager;

/// <summary>Counts IDs in groups, such as the networks of each node's tasks. It stores no zeros.</summary>
internal sealed class Counts<TGroup>
    where TGroup : notnull
{
    private readonly Dictionary<TGroup, Dictionary<string, int>> _groups = [];

    public int this[TGroup group, string id] => _groups.GetValueOrDefault(group)?.GetValueOrDefault(id) ?? 0;

    /// <summary>The IDs that a group has.</summary>
    public IReadOnlyCollection<string> Of(TGroup group) => (IReadOnlyCollection<string>?)_groups.GetValueOrDefault(group)?.Keys ?? [];

    /// <returns>Whether the ID is new in the group.</returns>
    public bool Add(TGroup group, string id)
    {
        if (!_groups.TryGetValue(group, out Dictionary<string, int>? counts))
        {
            _groups[group] = counts = new(StringComparer.Ordinal);
        }
        return (counts[id] = counts.GetValueOrDefault(id) + 1) == 1;
    }

    /// <summary>Reverts one <see cref="Add"/>.</summary>
    /// <returns>Whether the ID has left the group.</returns>
    public bool Remove(TGroup group, string id)
    {
        Dictionary<string, int> counts = _groups[group];
        if (--counts[id] > 0)
        {
            return false;
        }
        counts.Remove(id);
        if (counts.Count == 0)
        {
            _groups.Remove(group);
        }
        return true;
    }
}
