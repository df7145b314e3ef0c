namespace Skep.Raft;

/// <summary>
/// The addresses of other members that are known outside the log. Authentication identifies the peer of a stream, so they need no
/// consensus.
/// </summary>
public sealed record KnownAddresses
{
    /// <summary>Addresses at which any of the others may be reached; tried last.</summary>
    public IReadOnlyList<string> Hints { get; init; } = [];

    /// <summary>Where members were last reached, as passed to <see cref="OnSeen"/> earlier; the latest of a member first.</summary>
    public IReadOnlyList<RaftMember> Seen { get; init; } = [];

    /// <summary>Called with all addresses to remember whenever they change; must not throw or block.</summary>
    public Action<IReadOnlyList<RaftMember>> OnSeen { get; init; } = static _ => { };
}

/// <summary>The member at an address is not the expected one.</summary>
/// <param name="message">Who.</param>
public sealed class OtherMemberException(string message) : IOException(message);
