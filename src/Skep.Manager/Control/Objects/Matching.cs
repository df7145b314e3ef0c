using Docker.Swarmkit.V1;
using Google.Protobuf.Collections;

namespace Skep.Manager.Control;

/// <summary>Filters lists: an empty filter matches everything, and several values of one filter are alternatives.</summary>
internal static class Matching
{
    /// <summary>Whether a value equals one of the wanted values.</summary>
    public static bool OneOf<T>(T value, RepeatedField<T>? wanted) => wanted is null or { Count: 0 } || wanted.Contains(value);

    public static bool StartsWithOneOf(string value, RepeatedField<string>? wanted) =>
        wanted is null or { Count: 0 } || wanted.Any(p => value.StartsWith(p, StringComparison.Ordinal));

    /// <summary>Whether an object has all wanted labels; an empty value matches every value of the key.</summary>
    public static bool HasLabels(MapField<string, string>? labels, MapField<string, string>? wanted) =>
        wanted is null or { Count: 0 }
        || wanted.All(w => labels is not null && labels.TryGetValue(w.Key, out string? value) && (w.Value.Length == 0 || w.Value == value));

    /// <summary>
    /// For secrets, configs and resources: the object must have all labels, and match one name, name prefix or ID prefix.
    /// </summary>
    public static bool AnyName(
        string id, Annotations? annotations, IList<string> names, IList<string> namePrefixes, IList<string> idPrefixes,
        MapField<string, string> labels)
    {
        string name = annotations?.Name ?? "";
        return HasLabels(annotations?.Labels, labels) && (names.Count + namePrefixes.Count + idPrefixes.Count == 0
            || names.Contains(name, StringComparer.OrdinalIgnoreCase)
            || namePrefixes.Any(p => name.StartsWith(p, StringComparison.OrdinalIgnoreCase))
            || idPrefixes.Any(p => id.StartsWith(p, StringComparison.Ordinal)));
    }
}
