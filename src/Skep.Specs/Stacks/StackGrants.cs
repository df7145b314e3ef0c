using Skep.Api;
using Skep.Specs.Labels;
using Skep.Specs.Notations;

namespace Skep.Specs.Stacks;

/// <summary>
/// The notation of what an administrator grants to a stack: KIND=VALUE. A grant matches only exactly the same text. Pure.
/// </summary>
public static class StackGrants
{
    public const int MaxPerStack = 200;

    public const string Volume = "volume";
    public const string Bind = "bind";
    public const string Network = "network";
    public const string Capability = "cap-add";
    public const string OomScore = "oom-score-adj";
    public const string Ulimit = "ulimit";
    public const string LogDriver = "log-driver";
    public const string Topic = "topic";

    private const int MaxChars = 1_000;

    private static readonly string[] Kinds =
        [Volume, Bind, Network, Capability, OomScore, Ulimit, LogDriver, Topic, .. SkepLabels.All.Where(IsGrantable).Select(KindOf)];

    /// <summary>Whether a label needs a role for the whole cluster, unless its entries are granted.</summary>
    public static bool IsGrantable(ServiceLabel label) =>
        label.Permission is LabelPermission.ClusterViewer or LabelPermission.ClusterOperator or LabelPermission.Administrator;

    public static string KindOf(ServiceLabel label) => label.Name[SkepLabels.Prefix.Length..];

    public static string OfVolume(string name) => $"{Volume}={name}";

    /// <summary>The grant of a writable bind.</summary>
    public static string OfPath(string path) => $"{Bind}={path}";

    public static string OfTopic(string name) => $"{Topic}={name}";

    /// <summary>The error for a text that is no grant; null if it is one.</summary>
    public static string? WhyInvalid(string grant) =>
        grant.Length <= MaxChars && grant.Split('=', 2) is [var kind, { Length: > 0 }] && Kinds.Contains(kind) ? null
            : $"invalid grant {UserText.Quote(UserText.Short(grant))}: expected KIND=VALUE of up to {MaxChars} characters, as a refused "
                + $"deployment prints it. The kinds are {string.Join(", ", Kinds)}";

    /// <summary>The command with which an administrator adds grants.</summary>
    /// <param name="owner">The owner that the stack needs to get with them, or null.</param>
    public static string CommandFor(string stack, string? owner, IEnumerable<string> grants)
    {
        string[] flags = owner is null ? [] : [$"--owner={owner}"];
        return ShellWords.Join(["swarmctl", "stack", "grant", .. flags, stack, .. grants]);
    }
}
