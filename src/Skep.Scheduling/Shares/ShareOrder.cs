using System.Runtime.InteropServices;
using Skep.Specs;

namespace Skep.Scheduling;

/// <summary>
/// Orders clients by dominant resource fairness. Among sibling roles, the lowest dominant share divided by weight comes first; within a
/// role, the client with the lowest share. A role's own clients together count as one more child role. Pure; not thread-safe.
/// </summary>
/// <param name="roles">The weights, and what the roles hold.</param>
/// <param name="total">The cluster's total resources.</param>
public sealed class ShareOrder<T>(RoleLedger roles, Quantities total)
{
    private readonly Place _root = new(null, "", 1, default!);
    private readonly Dictionary<string, Place> _roles = new(StringComparer.Ordinal);
    private readonly Dictionary<string, Place> _clientsOfRoles = new(StringComparer.Ordinal);
    private bool _isSorted;

    /// <summary>Adds a client. Of clients with equal shares, the one with fewer turns comes first, and then the one added first.</summary>
    public void Add(string role, T client, Quantities held, long turns)
    {
        if (!_clientsOfRoles.TryGetValue(role, out Place? parent))
        {
            _clientsOfRoles[role] = parent = Attach(new(RoleAt(role), "", 1, default!), roles.UsedDirectlyBy(role));
        }
        for (Place? at = Attach(new(parent, "", 1, client) { IsClient = true }, held); at is not null; at = at.Parent)
        {
            at.Turns += turns;
        }
        _isSorted = false;
    }

    /// <summary>The first client that passes a test; null if none does.</summary>
    public Place? First(Func<T, bool> passes)
    {
        if (!_isSorted)
        {
            Sort(_root);
            _isSorted = true;
        }
        return First(_root, passes);
    }

    /// <summary>Counts a turn of a client, in which it got something.</summary>
    public void Give(Place client, Quantities amounts)
    {
        for (Place at = client; at.Parent is { } parent; at = parent)
        {
            at.Turns++;
            Hold(at, amounts);
            Span<Place> siblings = CollectionsMarshal.AsSpan(parent.Children);
            for (int i = parent.Children.IndexOf(at); i + 1 < siblings.Length && Compare(siblings[i], siblings[i + 1]) > 0; i++)
            {
                (siblings[i], siblings[i + 1]) = (siblings[i + 1], siblings[i]);
            }
        }
    }

    private static Place? First(Place parent, Func<T, bool> passes)
    {
        foreach (Place child in CollectionsMarshal.AsSpan(parent.Children))
        {
            if ((child.IsClient ? passes(child.Client) ? child : null : First(child, passes)) is { } found)
            {
                return found;
            }
        }
        return null;
    }

    private static void Sort(Place parent)
    {
        parent.Children.Sort(Compare);
        parent.Children.ForEach(Sort);
    }

    private static int Compare(Place a, Place b) =>
        a.Share != b.Share ? a.Share.CompareTo(b.Share)
        : a.Turns != b.Turns ? a.Turns.CompareTo(b.Turns)
        : a.Name != b.Name ? string.CompareOrdinal(a.Name, b.Name)
        : a.Number.CompareTo(b.Number);

    private Place RoleAt(string role) => _roles.TryGetValue(role, out Place? place)
        ? place
        : _roles[role] = Attach(
            new(RolePaths.ParentOf(role) is { } parent ? RoleAt(parent) : _root, role, roles.WeightOf(role), default!), roles.UsedBy(role));

    private Place Attach(Place place, Quantities held)
    {
        place.Number = place.Parent!.Children.Count;
        place.Parent.Children.Add(place);
        Hold(place, held);
        return place;
    }

    private void Hold(Place place, Quantities amounts)
    {
        place.Held += amounts;
        place.Share = place.Held.ShareOf(total) / place.Weight;
    }

    /// <summary>A client in the order, or a role.</summary>
    public sealed class Place
    {
        internal Place(Place? parent, string name, double weight, T client) =>
            (Parent, Name, Weight, Client) = (parent, name, weight, client);

        public T Client { get; }

        internal Place? Parent { get; }

        internal string Name { get; }

        internal double Weight { get; }

        internal bool IsClient { get; init; }

        internal List<Place> Children { get; } = [];

        internal int Number { get; set; }

        internal Quantities Held { get; set; }

        internal double Share { get; set; }

        internal long Turns { get; set; }
    }
}
