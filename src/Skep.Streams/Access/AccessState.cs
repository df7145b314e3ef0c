using System.Collections.Immutable;

namespace Skep.Streams.Access;

/// <summary>The cluster's users and ACLs. Immutable.</summary>
internal sealed record AccessState
{
    public static readonly AccessState Empty = new();

    /// <summary>The users by their names.</summary>
    public ImmutableSortedDictionary<string, User> Users { get; init; } =
        ImmutableSortedDictionary.Create<string, User>(StringComparer.Ordinal);

    public ImmutableHashSet<Acl> Acls { get; init; } = [];

    /// <summary>Whether ACLs are enforced. Otherwise every client may do everything.</summary>
    public bool IsClosed { get; init; }

    /// <summary>The permissions of a client.</summary>
    public CallerPermissions Of(Caller caller) => new(IsClosed, [.. Acls.Where(r => r.IsOf(caller))]);
}
