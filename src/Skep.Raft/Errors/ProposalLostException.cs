namespace Skep.Raft;

/// <summary>This member lost the leadership, or stopped, before the command's outcome was known: it may or may not be applied.</summary>
public sealed class ProposalLostException(string why) : Exception($"it is not known whether the command was committed: {why}");
