namespace Skep.Node.Preflight.Facts;

/// <summary>What this machine's cgroups can limit.</summary>
internal static class MachineCgroups
{
    private const string Root = "/sys/fs/cgroup";

    /// <returns>The version, 0 where there are none, and the names of the controllers.</returns>
    public static (int Version, IReadOnlyCollection<string> Controllers) Read()
    {
        string unified = $"{Root}/cgroup.controllers";
        if (File.Exists(unified))
        {
            return (2, File.ReadAllText(unified).Split((char[])[' ', '\n'], StringSplitOptions.RemoveEmptyEntries));
        }

        // Version 1 has a directory for each.
        string[] controllers = Directory.Exists(Root)
            ? [.. Directory.EnumerateDirectories(Root).Select(static directory => Path.GetFileName(directory))]
            : [];
        return (controllers.Length > 0 ? 1 : 0, controllers);
    }
}
