namespace Skep.Coordination.Inspection;

/// <summary>One member's statistics of the coordination service.</summary>
/// <param name="Addresses">Where members serve clients.</param>
/// <param name="HasLeader">Whether the member knows a leader.</param>
/// <param name="Zxid">The last change that it has applied.</param>
/// <param name="Znodes">How many znodes there are.</param>
/// <param name="Ephemerals">How many of them are ephemeral.</param>
/// <param name="Sessions">The sessions at all members.</param>
/// <param name="SizeBytes">The size of all names and data.</param>
/// <param name="Connections">The clients of this member.</param>
/// <param name="Watches">The watches at this member.</param>
public sealed record MemberSummary(
    IReadOnlyList<string> Addresses,
    bool HasLeader,
    long Zxid,
    int Znodes,
    int Ephemerals,
    int Sessions,
    long SizeBytes,
    int Connections,
    int Watches);
