namespace Skep.Raft;

/// <summary>This member lost the lead, or stopped, before the command's fate was known: it may be applied yet, or never.</summary>
public sealed class ProposalLostException(string why) : Exception($"it is not known whether the command was committed: {why}");
