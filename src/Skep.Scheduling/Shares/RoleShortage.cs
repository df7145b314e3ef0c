using Skep.Api;
using Skep.V1;

namespace Skep.Scheduling;

/// <summary>Why a share cannot get resources.</summary>
/// <param name="Status">The text for a task's status. It contains no number that changes with each task, so it is rarely written.</param>
/// <param name="Summary">The explanation with current usage.</param>
/// <param name="Advice">How to fix it.</param>
/// <param name="IsKeptForOthers">Whether the cause is resources kept for other shares, and not a limit.</param>
public sealed record RoleShortage(string Status, string Summary, string Advice, bool IsKeptForOthers)
{
    internal static RoleShortage OfLimit(RoleSetting role, Quantities used, Quantities requested, bool ofCpu)
    {
        (long limit, long has, long required) = ofCpu
            ? (role.LimitNanoCpus ?? 0, used.NanoCpus, requested.NanoCpus)
            : (role.LimitMemoryBytes ?? 0, used.MemoryBytes, requested.MemoryBytes);
        return new(
            $"share {role.Name} would exceed its limit of {Amount(limit, ofCpu)}",
            required > limit ? $"a task requires {Amount(required, ofCpu)}, and {role.Name} is limited to {Amount(limit, ofCpu)}"
                : has == limit ? $"{role.Name} has reached its limit of {Amount(limit, ofCpu)}"
                : $"{role.Name} uses {Amount(has, ofCpu)} of its limit of {Amount(limit, ofCpu)}; "
                    + $"another task requires {Amount(required, ofCpu)}",
            (required > limit ? $"Lower --{Flag(ofCpu)}-reservation" : "Stop other tasks in the share")
                + $", or raise the limit: swarmctl share set {Quoted(role.Name)} --limit-{Flag(ofCpu)} …",
            IsKeptForOthers: false);
    }

    internal static RoleShortage OfKept(RoleSetting keeper, Quantities free, bool ofCpu) => new(
        $"the free {(ofCpu ? "CPUs are" : "memory is")} guaranteed to share {keeper.Name}",
        $"the cluster has {Amount(Math.Max(0, ofCpu ? free.NanoCpus : free.MemoryBytes), ofCpu)} free, and guarantees "
            + $"{Amount(ofCpu ? keeper.KeepNanoCpus : keeper.KeepMemoryBytes, ofCpu)} to share {keeper.Name}",
        $"Add a node, or lower the guarantee: swarmctl share set {Quoted(keeper.Name)} --guarantee-{Flag(ofCpu)} …",
        IsKeptForOthers: true);

    private static string Amount(long amount, bool ofCpu) =>
        ofCpu ? UserText.Count(amount / 1e9, "CPU") : $"{ByteSizes.Format(amount)} of memory";

    private static string Flag(bool ofCpu) => ofCpu ? "cpu" : "memory";

    /// <summary>A share's name as a word of a shell command.</summary>
    public static string Quoted(string role) => role.All(static c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '.' or '/')
        ? role
        : $"'{role.Replace("'", @"'\''", StringComparison.Ordinal)}'";
}
