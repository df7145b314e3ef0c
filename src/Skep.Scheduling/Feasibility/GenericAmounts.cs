using Docker.Swarmkit.V1;

namespace Skep.Scheduling;

/// <summary>
/// The free generic resources of a node: discrete (counted) and named. A task requests a count of either kind, or a unit by its name,
/// and is assigned specific units (facts: moby/swarmkit api/genericresource).
/// </summary>
public sealed class GenericAmounts
{
    private readonly Dictionary<string, long> _counted;
    private readonly Dictionary<string, SortedSet<string>> _named;

    /// <summary>All generic resources of a node.</summary>
    public GenericAmounts(IEnumerable<GenericResource> resources)
    {
        _counted = new(StringComparer.Ordinal);
        _named = new(StringComparer.Ordinal);
        foreach (GenericResource resource in resources)
        {
            switch (resource.ResourceCase)
            {
                case GenericResource.ResourceOneofCase.DiscreteResourceSpec:
                    _counted[resource.DiscreteResourceSpec.Kind] =
                        _counted.GetValueOrDefault(resource.DiscreteResourceSpec.Kind) + resource.DiscreteResourceSpec.Value;
                    break;
                case GenericResource.ResourceOneofCase.NamedResourceSpec:
                    NamesOf(resource.NamedResourceSpec.Kind).Add(resource.NamedResourceSpec.Value);
                    break;
            }
        }
    }

    private GenericAmounts(GenericAmounts from)
    {
        _counted = new(from._counted, StringComparer.Ordinal);
        _named = new(StringComparer.Ordinal);
        foreach ((string kind, SortedSet<string> names) in from._named)
        {
            _named[kind] = new(names, StringComparer.Ordinal);
        }
    }

    /// <summary>The requested counts by kind. A named unit counts for its kind, and for <c>KIND=NAME</c>.</summary>
    public static IReadOnlyList<KeyValuePair<string, long>> Requested(IEnumerable<GenericResource> reservations)
    {
        Dictionary<string, long>? requested = null;
        foreach (GenericResource r in reservations)
        {
            if (r.DiscreteResourceSpec is { } d)
            {
                requested ??= new(StringComparer.Ordinal);
                requested[d.Kind] = requested.GetValueOrDefault(d.Kind) + d.Value;
            }
            else if (r.NamedResourceSpec is { } unit)
            {
                requested ??= new(StringComparer.Ordinal);
                requested[unit.Kind] = requested.GetValueOrDefault(unit.Kind) + 1;
                requested[$"{unit.Kind}={unit.Value}"] = 1;
            }
        }
        return requested is null ? [] : [.. requested];
    }

    /// <summary>An independent copy.</summary>
    public GenericAmounts Copy() => new(this);

    /// <summary>How many units of a kind are free.</summary>
    public long Free(string kind)
    {
        if (_named.TryGetValue(kind, out SortedSet<string>? names))
        {
            return names.Count;
        }
        if (UnitOf(kind) is var (ofKind, name))
        {
            return _named.GetValueOrDefault(ofKind)?.Contains(name) == true ? 1 : 0;
        }
        return _counted.GetValueOrDefault(kind);
    }

    /// <summary>Claims units for a task; the caller has checked that they are free.</summary>
    /// <returns>The assigned resources, to be recorded in the task.</returns>
    public List<GenericResource> Claim(IReadOnlyList<KeyValuePair<string, long>> requested)
    {
        var got = new List<GenericResource>();
        foreach ((string kind, long count) in requested)
        {
            if (count <= 0 || UnitOf(kind) is not null)
            {
                continue;
            }
            if (_named.TryGetValue(kind, out SortedSet<string>? names))
            {
                IEnumerable<string> namedFirst = names.OrderByDescending(name => requested.Any(r => r.Key == $"{kind}={name}"));
                foreach (string value in namedFirst.Take((int)Math.Min(count, int.MaxValue)).ToList())
                {
                    names.Remove(value);
                    got.Add(new() { NamedResourceSpec = new() { Kind = kind, Value = value } });
                }
            }
            else
            {
                _counted[kind] = _counted.GetValueOrDefault(kind) - count;
                got.Add(new() { DiscreteResourceSpec = new() { Kind = kind, Value = count } });
            }
        }
        return got;
    }

    /// <summary>Marks a task's previously assigned resources as used.</summary>
    public void Take(IEnumerable<GenericResource> given) => Move(given, -1);

    /// <summary>Frees a task's resources.</summary>
    public void Return(IEnumerable<GenericResource> given) => Move(given, +1);

    private static (string Kind, string Name)? UnitOf(string kind) =>
        kind.IndexOf('=', StringComparison.Ordinal) is > 0 and int at ? (kind[..at], kind[(at + 1)..]) : null;

    private void Move(IEnumerable<GenericResource> given, int sign)
    {
        foreach (GenericResource r in given)
        {
            if (r.DiscreteResourceSpec is { } d)
            {
                _counted[d.Kind] = _counted.GetValueOrDefault(d.Kind) + sign * d.Value;
            }
            else if (r.NamedResourceSpec is { } n)
            {
                _ = sign > 0 ? NamesOf(n.Kind).Add(n.Value) : NamesOf(n.Kind).Remove(n.Value);
            }
        }
    }

    private SortedSet<string> NamesOf(string kind)
    {
        if (!_named.TryGetValue(kind, out SortedSet<string>? names))
        {
            _named[kind] = names = new(StringComparer.Ordinal);
        }
        return names;
    }
}
