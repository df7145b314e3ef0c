using System.Collections.Immutable;
using Skep.V1;

namespace Skep.Streams.Access;

/// <summary>A user of the cluster.</summary>
/// <param name="Proofs">The stored credential for each mechanism.</param>
internal sealed record User(string Name, ImmutableArray<PasswordProof> Proofs)
{
    public const int MaxNameLength = 128;

    /// <summary>Bounds the work of hashing a password thousands of times.</summary>
    public const int MaxPasswordLength = 1024;

    private const int ShortestPassword = 8;

    /// <summary>Kafka's name for unauthenticated clients. It is reserved, so that their ACLs cannot be confused with a user's.</summary>
    private const string Nobody = "ANONYMOUS";

    public static User From(V1.User user) => new(user.Name, [.. user.Proofs]);

    public V1.User ToMessage() => new() { Name = Name, Proofs = { Proofs } };

    /// <summary>What is wrong with a name; null if nothing is.</summary>
    public static string? NameRefusal(string name) =>
        name.Length is 0 or > MaxNameLength || !name.All(static c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' or '-' or '@' or '+')
        || name.Equals(Nobody, StringComparison.OrdinalIgnoreCase)
            ? $"'{name}' cannot be a user's name: expected 1 to {MaxNameLength} letters of a to z, digits, and . _ - @ +"
            : null;

    /// <summary>What is wrong with a password; null if nothing is.</summary>
    public static string? PasswordRefusal(string password) => password.Length is < ShortestPassword or > MaxPasswordLength
        ? $"the password has {password.Length} characters: expected {ShortestPassword} to {MaxPasswordLength}"
        : null;
}
