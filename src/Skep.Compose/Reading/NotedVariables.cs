using System.Collections;
using System.Diagnostics.CodeAnalysis;

namespace Skep.Compose.Reading;

/// <summary>Variables that note each name that is looked up. Enumerating them notes none.</summary>
internal sealed class NotedVariables(IReadOnlyDictionary<string, string> all, HashSet<string> names) : IReadOnlyDictionary<string, string>
{
    public int Count => all.Count;

    public IEnumerable<string> Keys => all.Keys;

    public IEnumerable<string> Values => all.Values;

    public string this[string key] => all[Note(key)];

    public bool ContainsKey(string key) => all.ContainsKey(Note(key));

    public bool TryGetValue(string key, [MaybeNullWhen(false)] out string value) => all.TryGetValue(Note(key), out value);

    public IEnumerator<KeyValuePair<string, string>> GetEnumerator() => all.GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    private string Note(string key)
    {
        names.Add(key);
        return key;
    }
}
