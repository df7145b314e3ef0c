using System.CommandLine;
using Skep.Specs.Flags;
using Swarmctl.Flags;

namespace Swarmctl.Services;

/// <summary>The options of <c>service create</c> and <c>service update</c>: those that control the command, then the spec's.</summary>
internal static class ServiceOptions
{
    private static readonly Option[] Own = [.. FollowFlags.All, PlannedChange.DryRun];

    public static IEnumerable<Option> ForCreate => Own.Concat(SpecOptions.Of(ServiceFlags.ForCreate));

    public static IEnumerable<Option> ForUpdate => Own.Concat(SpecOptions.Of(ServiceFlags.ForUpdate));

    /// <summary>The heading of an option in the help; empty if it is not a flag of services.</summary>
    public static string TitleOf(Option option) => Own.Contains(option)
        ? ServiceFlags.Groups[0].Title
        : ServiceFlags.Groups.FirstOrDefault(g => SpecOptions.Of(g.ForCreate.Concat(g.ForUpdate)).Contains(option))?.Title ?? "";
}
