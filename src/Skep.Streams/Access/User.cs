using System.Collections.Immutable;
using Skep.V1;

namespace Skep.Streams.Access;

/// <summary>A user's SCRAM credentials.</summary>
/// <param name="Proofs">At most one for each mechanism.</param>
internal sealed record User(string Name, ImmutableArray<PasswordProof> Proofs)
{
    public static User From(V1.User user) => new(user.Name, [.. user.Proofs]);

    public V1.User ToMessage() => new() { Name = Name, Proofs = { Proofs } };
}
