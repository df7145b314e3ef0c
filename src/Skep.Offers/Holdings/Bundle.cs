using Google.Protobuf;
using Skep.Api;

namespace Skep.Offers.Holdings;

/// <summary>Identifies a reservation on one node.</summary>
/// <param name="Role">It and the roles below it may use the reservation.</param>
/// <param name="Principal">Who made it; may be empty.</param>
/// <param name="Labels">Mesos's labels, serialized.</param>
internal sealed record ReservedFor(string Role, string Principal, ByteString Labels)
{
    public override string ToString() =>
        Role + (Principal.Length > 0 ? $" by the principal '{UserText.Short(Principal)}'" : "") + (Labels.IsEmpty ? "" : ", with labels");
}

/// <summary>Resources of one node: an unreserved portion, and one for each reservation. Immutable.</summary>
internal sealed class Bundle
{
    public static readonly Bundle Empty = new(default);

    private readonly (ReservedFor Key, Portion Portion)[] _reserved;

    public Bundle(Portion unreserved)
        : this(unreserved, [])
    {
    }

    private Bundle(Portion unreserved, (ReservedFor, Portion)[] reserved) => (Unreserved, _reserved) = (unreserved, reserved);

    public Portion Unreserved { get; }

    /// <summary>None of these portions is empty.</summary>
    public IReadOnlyList<(ReservedFor Key, Portion Portion)> Reserved => _reserved;

    public bool IsEmpty => Unreserved.IsEmpty && _reserved.Length == 0;

    /// <summary>All portions together.</summary>
    public Portion Whole => _reserved.Length == 0 ? Unreserved : _reserved.Aggregate(Unreserved, static (sum, r) => sum + r.Portion);

    public static Bundle operator +(Bundle a, Bundle b) => a.IsEmpty ? b : b.IsEmpty ? a : Combine(a, b, static (x, y) => x + y);

    /// <summary>What is left; nothing goes below zero.</summary>
    public static Bundle operator -(Bundle a, Bundle b) => b.IsEmpty ? a : Combine(a, b, static (x, y) => x - y);

    public static Bundle Of(ReservedFor? key, Portion portion) =>
        key is null || portion.IsEmpty ? new(portion) : new(default, [(key, portion)]);

    public Portion Of(ReservedFor key) => Array.Find(_reserved, r => r.Key == key).Portion;

    public bool Contains(Bundle other) => ReferenceEquals(this, other)
        || (Unreserved.Contains(other.Unreserved) && (other._reserved.Length == 0 || ContainsReserved(other)));

    /// <summary>Another unreserved portion, with the reservations that pass a test.</summary>
    public Bundle With(Portion unreserved, Func<ReservedFor, bool> passes) => new(unreserved, Array.FindAll(_reserved, r => passes(r.Key)));

    public override string ToString() => string.Join("; ", _reserved.Select(static r => $"{r.Portion} reserved for {r.Key}")
        .Prepend(Unreserved.ToString()).Skip(Unreserved.IsEmpty && _reserved.Length > 0 ? 1 : 0));

    private static Bundle Combine(Bundle a, Bundle b, Func<Portion, Portion, Portion> combine) => new(
        combine(a.Unreserved, b.Unreserved),
        a._reserved.Length + b._reserved.Length == 0 ? [] : CombineReserved(a, b, combine));

    private static (ReservedFor, Portion)[] CombineReserved(Bundle a, Bundle b, Func<Portion, Portion, Portion> combine) =>
    [
        .. a._reserved.Concat(b._reserved).Select(static r => r.Key).Distinct()
            .Select(key => (key, Portion: combine(a.Of(key), b.Of(key)))).Where(static r => !r.Portion.IsEmpty),
    ];

    private bool ContainsReserved(Bundle other) => Array.TrueForAll(other._reserved, r => Of(r.Key).Contains(r.Portion));
}
