using System.CommandLine;
using Swarmctl.Connection;

namespace Swarmctl.Flags;

/// <summary>The filters of a list, in Docker's form: <c>--filter name=web --filter label=tier=front</c>.</summary>
internal sealed class FilterFlag : Option<string[]>
{
    private readonly string[] _keys;

    /// <param name="keys">The keys that this list can be filtered by.</param>
    public FilterFlag(params string[] keys)
        : base("--filter", "-f")
    {
        _keys = keys;
        Description = $"Show only objects that match key=value (keys: {string.Join(", ", keys)}; id and name match by prefix)";
        HelpName = "strings";
        Arity = ArgumentArity.OneOrMore;
    }

    /// <exception cref="UserException">A filter has no value, or a key that this list does not support.</exception>
    public Filters Read(Session s)
    {
        var given = new List<(string Key, string Value)>();
        foreach (string filter in s.Values(this))
        {
            string[] parts = filter.Split('=', 2, StringSplitOptions.TrimEntries);
            string key = parts[0].ToLowerInvariant();
            if (parts is not [_, { Length: > 0 } value])
            {
                throw new UserException($"invalid argument \"{filter}\" for --filter: expected key=value");
            }
            given.Add(
                _keys.Contains(key)
                    ? (key, value)
                    : throw new UserException(
                        $"invalid argument \"{filter}\" for --filter: this list can be filtered by {string.Join(", ", _keys)}"));
        }
        return new Filters([.. given]);
    }
}
