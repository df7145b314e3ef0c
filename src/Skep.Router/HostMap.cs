using System.Collections.Concurrent;

namespace Skep.Router;

/// <summary>Values by host pattern, such as <c>example.com</c> or <c>*.example.com</c>. Lookups neither lock nor allocate.</summary>
internal sealed class HostMap<T>
    where T : class
{
    private const string WildcardPrefix = "*.";

    private readonly ConcurrentDictionary<string, T>.AlternateLookup<ReadOnlySpan<char>> _exact = Create();
    private readonly ConcurrentDictionary<string, T>.AlternateLookup<ReadOnlySpan<char>> _byParent = Create();

    public T? Exact(ReadOnlySpan<char> host) => _exact.TryGetValue(host, out T? value) ? value : null;

    public T? Wildcard(ReadOnlySpan<char> host) =>
        host.IndexOf('.') is > 0 and int dot && _byParent.TryGetValue(host[(dot + 1)..], out T? value) ? value : null;

    public T? Of(string pattern) => MapOf(ref pattern).GetValueOrDefault(pattern);

    public void Set(string pattern, T value) => MapOf(ref pattern)[pattern] = value;

    public void Remove(string pattern) => MapOf(ref pattern).TryRemove(pattern, out _);

    private static ConcurrentDictionary<string, T>.AlternateLookup<ReadOnlySpan<char>> Create() =>
        new ConcurrentDictionary<string, T>(StringComparer.OrdinalIgnoreCase).GetAlternateLookup<ReadOnlySpan<char>>();

    // Turns the pattern into its key in the returned map.
    private ConcurrentDictionary<string, T> MapOf(ref string pattern)
    {
        if (!pattern.StartsWith(WildcardPrefix, StringComparison.Ordinal))
        {
            return _exact.Dictionary;
        }
        pattern = pattern[WildcardPrefix.Length..];
        return _byParent.Dictionary;
    }
}
