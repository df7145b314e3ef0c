namespace Skep.Api;

/// <summary>The error for a node that was removed from the cluster, and how to add it again.</summary>
public static class RemovedNode
{
    /// <summary>How a removed node joins again.</summary>
    public const string Remedy = "to join again, stop swarmd, delete its state directory, and start it with --join-addr and --join-token";

    private const string Words = "was removed from swarm";

    /// <summary>The error text, which is the same as that of Docker's managers.</summary>
    public static string Refusal(string nodeId) => $"node {nodeId} {Words}";

    /// <summary>Whether an error text says that a node was removed.</summary>
    public static bool IsRefusal(string message) => message.Contains(Words, StringComparison.Ordinal);

    /// <summary>Adds the remedy to a manager's refusal of a removed node; other messages stay unchanged.</summary>
    public static string WithRemedy(string message) =>
        IsRefusal(message) && !message.Contains(Remedy, StringComparison.Ordinal) ? $"{message}; {Remedy}" : message;
}
