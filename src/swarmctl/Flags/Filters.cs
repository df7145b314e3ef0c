using Docker.Swarmkit.V1;
using Skep.Api;

namespace Swarmctl.Flags;

/// <summary>
/// The filters given for a list. An object must match one of the values given for a key, but all labels. A key without a filter matches
/// every object.
/// </summary>
internal sealed class Filters(params (string Key, string Value)[] given)
{
    /// <summary>Whether an object has the id, the name and the labels that the filters require.</summary>
    public bool Match(string id, Annotations? annotations) => Match(id, annotations?.Name) && Labels("label", annotations?.Labels);

    /// <summary>Whether an object's id and name start with the given prefixes.</summary>
    public bool Match(string id, string? name) =>
        AnyOf("id", id.StartsWith) && AnyOf("name", (name ?? "").StartsWith);

    /// <summary>Whether an object has all the labels that the filters require, each as <c>key</c> or <c>key=value</c>.</summary>
    public bool Labels(string key, IDictionary<string, string>? labels) => Of(key).Select(l => l.Split('=', 2))
        .All(l => labels is not null && labels.TryGetValue(l[0], out string? value) && (l.Length == 1 || l[1] == value));

    /// <summary>The values given for a key that accepts only a few words.</summary>
    /// <exception cref="UserException">A value is not one of the words.</exception>
    public IEnumerable<T> Choices<T>(string key)
        where T : struct, Enum => [.. Of(key).Select(text => WireNames.TryParse(text, out T value)
            ? value
            : throw new UserException(
                $"invalid argument \"{key}={text}\" for --filter: expected one of "
                + $"{string.Join(", ", Enum.GetValues<T>().Select(Word).Where(w => w != "none"))}"))];

    /// <summary>Whether a value equals one of those given for the key.</summary>
    public bool Is(string key, string? value) => AnyOf(key, (wanted, how) => wanted.Equals(value, how));

    /// <summary>The values given for a key.</summary>
    public IEnumerable<string> Of(string key) => given.Where(f => f.Key == key).Select(f => f.Value);

    private static string Word<T>(T value)
        where T : struct, Enum => WireNames.Of(value).ToLowerInvariant().Replace('_', '-');

    private bool AnyOf(string key, Func<string, StringComparison, bool> matches) =>
        !Of(key).Any() || Of(key).Any(value => matches(value, StringComparison.Ordinal));
}
