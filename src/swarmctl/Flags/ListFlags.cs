using System.CommandLine;
using Google.Protobuf.Collections;
using Swarmctl.Connection;

namespace Swarmctl.Flags;

/// <summary>
/// The flags of a setting that is a list. One flag sets the whole list. For an update, two more flags add and remove single entries and
/// keep the others.
/// </summary>
/// <param name="all">The flag for the whole list; an empty value empties the list.</param>
/// <param name="single">
/// The first part of the names of the other two, such as <c>--env</c> for <c>--env-add</c> and <c>--env-rm</c>.
/// </param>
/// <param name="entry">What the help calls an entry.</param>
/// <param name="key">What the help calls the part that identifies an entry to remove.</param>
/// <param name="example">An example of an entry for the help, if its form is not obvious.</param>
internal sealed class ListFlags(Option all, string single, string entry, string key, string? example = null)
{
    public Option All => all;

    public Option<string[]> Add { get; } = CommonFlags.List(
        $"{single}-add", $"add or update {entry}{(example is null ? "" : $" (e.g. {example})")}");

    public Option<string[]> Remove { get; } = CommonFlags.List($"{single}-rm", $"remove {entry} by its {key}");

    /// <summary>The flags that add and remove single entries.</summary>
    public IEnumerable<Option> Single => [Add, Remove];

    /// <summary>
    /// Applies the flags to the list: first the flag that replaces the whole list, then those that remove entries, then those that add
    /// entries.
    /// </summary>
    /// <param name="list">The list to change.</param>
    /// <param name="read">Reads entries from a value of a flag.</param>
    /// <param name="keyOf">The key that identifies an entry; a new entry replaces the one with the same key.</param>
    /// <param name="show">How a warning shows an entry; null to show its key.</param>
    /// <param name="keyOfRemoved">Gets the key from the value of the removing flag; null if the value is the key.</param>
    public void Merge<T>(
        Session s,
        IList<T> list,
        Func<Option, IEnumerable<T>> read,
        Func<T, string> keyOf,
        Func<T, string>? show = null,
        Func<string, string>? keyOfRemoved = null)
    {
        if (s.Has(all))
        {
            List<T> before = [.. list];
            List<T> after = [.. read(all)];
            list.Clear();
            after.ForEach(list.Add);
            HashSet<string> kept = [.. after.Select(keyOf)];
            WarnOfDropped(s, before.Where(e => !kept.Contains(keyOf(e))).Select(show ?? keyOf));
        }
        HashSet<string> removed = [.. s.Values(Remove).Select(keyOfRemoved ?? (static k => k))];
        for (int i = list.Count - 1; i >= 0; i--)
        {
            if (removed.Contains(keyOf(list[i])))
            {
                list.RemoveAt(i);
            }
        }
        foreach (T added in s.Has(Add) ? read(Add) : [])
        {
            Put(list, added, keyOf);
        }
    }

    /// <summary>The name in <c>name=value</c>.</summary>
    public static string NameOf(string pair) => pair.Split('=', 2)[0];

    /// <summary>Applies the flags to names with values.</summary>
    public void Merge(Session s, MapField<string, string> map)
    {
        List<KeyValuePair<string, string>> pairs = [.. map];
        Merge(s, pairs, s.Labels, p => p.Key, p => $"{p.Key}={p.Value}", NameOf);
        map.Clear();
        pairs.ForEach(p => map[p.Key] = p.Value);
    }

    /// <summary>Warns that replacing the whole list removes entries, and names the flags that would keep them.</summary>
    public void WarnOfDropped(Session s, IEnumerable<string> dropped)
    {
        string names = string.Join(", ", dropped);
        if (names.Length > 0)
        {
            s.Around.Warn($"{all.Name} replaces the whole list, which drops {names}; {Add.Name} and {Remove.Name} change single entries");
        }
    }

    /// <summary>Adds an entry, or replaces the one with the same key.</summary>
    public static void Put<T>(IList<T> list, T entry, Func<T, string> keyOf)
    {
        string key = keyOf(entry);
        for (int i = 0; i < list.Count; i++)
        {
            if (keyOf(list[i]) == key)
            {
                list[i] = entry;
                return;
            }
        }
        list.Add(entry);
    }
}
