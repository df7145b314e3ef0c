using Skep.Jute;

namespace Skep.Coordination.Tree;

/// <summary>
/// A client's session: replicated, so that it outlives the member it is connected to. The leader decides when it expires.
/// </summary>
internal sealed class Session(byte[] password)
{
    public byte[] Password { get; } = password;

    public int TimeoutMs { get; set; }

    /// <summary>Identifies the connection that last resumed the session, which makes resuming idempotent.</summary>
    public long Token { get; set; }

    /// <summary>How often a connection has resumed the session; requests from earlier epochs are ignored.</summary>
    public int Epoch { get; set; }

    /// <summary>The number of the last request applied in this epoch: one that comes twice is applied once.</summary>
    public long LastRequest { get; set; }

    /// <summary>The client's identities in this epoch, including its address.</summary>
    public List<AclId> Identities { get; } = [];

    /// <summary>The numbers of its ephemeral nodes.</summary>
    public HashSet<int> Ephemerals { get; } = [];
}
