using Skep.Api;
using Skep.V1;

namespace Skep.Specs.Stacks;

/// <summary>Decides which version of a package may open the data of another. Pure.</summary>
public static class PackageVersions
{
    /// <summary>The file with which a user changes a package.</summary>
    public const string OverrideFile = "compose.override.yaml";

    public const int MaxOverrideBytes = 64 * 1024;

    /// <summary>The name of the stack that a request installs or upgrades.</summary>
    public static string StackOf(PreparePackageRequest request) =>
        request.Stack.Length > 0 ? request.Stack : request.Package.Split('/')[^1].Replace('.', '-');

    /// <summary>Whether a text is a list of bounds, such as <c>&gt;=2.0.0 &lt;3.0.0</c>.</summary>
    public static bool IsRange(string range) => BoundsOf(range).All(static bound => bound.Version is not null);

    /// <summary>Why a package must not replace the installed one; null if it may.</summary>
    public static string? WhyNot(StackPackage installed, StackPackage wanted, string stack)
    {
        if (installed.Name != wanted.Name)
        {
            return $"stack {stack} has the data of package {UserText.Short(installed.Name)}: choose another name, or delete its volumes";
        }

        // Of two versions, only the later one knows whether they are compatible.
        (StackPackage earlier, StackPackage later) =
            Parse(wanted.Version) < Parse(installed.Version) ? (wanted, installed) : (installed, wanted);
        if (earlier.Version == later.Version || Includes(later.UpgradesFrom, Parse(earlier.Version)))
        {
            return null;
        }
        return $"stack {stack} has the data of {UserText.Short(installed.Name)} {UserText.Short(installed.Version)}, which version "
            + $"{UserText.Short(wanted.Version)} cannot take over. "
            + (later.UpgradeNotes.Length > 0 ? later.UpgradeNotes : $"It is compatible only with {later.UpgradesFrom}");
    }

    private static bool Includes(string range, Version? version) =>
        BoundsOf(range).All(bound => version is not null && (bound.IsLower ? version >= bound.Version : version < bound.Version));

    private static IEnumerable<(bool IsLower, Version? Version)> BoundsOf(string range) =>
        range.Split([' ', ','], StringSplitOptions.RemoveEmptyEntries).Select(static bound => bound switch
        {
            ['>', '=', .. var lower] => (true, Parse(lower)),
            ['<', .. var upper] => (false, Parse(upper)),
            _ => (false, null),
        });

    // Missing parts are zero.
    private static Version? Parse(string text)
    {
        string[] parts = [.. text.TrimStart('v').Split('-', '+')[0].Split('.'), "0", "0"];
        return Version.TryParse(string.Join('.', parts[..3]), out Version? version) ? version : null;
    }
}
