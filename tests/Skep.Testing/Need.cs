namespace Skep.Testing;

/// <summary>What <see cref="NeedsAttribute"/> can name besides Debian packages.</summary>
public static class Need
{
    public const string Root = "root";

    /// <summary>A Docker Engine that the test starts: root, and the packages of the engine and of its image.</summary>
    public const string Docker = "docker";

    /// <summary>The Debian packages behind a need.</summary>
    public static IReadOnlyList<string> PackagesOf(string need) => need switch
    {
        Root => [],
        Docker => ["docker.io", "busybox-static"],
        _ => [need],
    };

    /// <summary>Why a test with these needs cannot run on such a machine, or null if it can.</summary>
    public static string? WhyNot(IReadOnlyCollection<string> needs, bool isRoot, Func<string, bool> isInstalled)
    {
        List<string> reasons = [];
        if (!isRoot && needs.Any(static need => need is Root or Docker))
        {
            reasons.Add("Needs root.");
        }
        string[] missing = [.. needs.SelectMany(PackagesOf).Distinct().Where(package => !isInstalled(package)).Order()];
        if (missing.Length == 1)
        {
            reasons.Add($"Needs the package {missing[0]}; ./test --install installs it.");
        }
        else if (missing.Length > 1)
        {
            reasons.Add($"Needs the packages {string.Join(", ", missing)}; ./test --install installs them.");
        }
        return reasons.Count == 0 ? null : string.Join(' ', reasons);
    }
}
