namespace Skep.Testing;

/// <summary>The table in tests/packages.txt. A row starts with a package, and a command or file of it.</summary>
public static class DebianPackages
{
    private static readonly Lazy<Dictionary<string, string>> Files = new(static () => File
        .ReadLines(Path.Combine(Repository.Root, "tests", "packages.txt"))
        .Select(static line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries))
        .Where(static columns => columns.Length > 1 && !columns[0].StartsWith('#'))
        .ToDictionary(static columns => columns[0], static columns => columns[1]));

    public static bool IsListed(string package) => Files.Value.ContainsKey(package);

    public static bool IsInstalled(string package)
    {
        if (!Files.Value.TryGetValue(package, out string? file))
        {
            throw new ArgumentException($"The package {package} is not in tests/packages.txt. Add a row for it.");
        }
        if (Path.IsPathRooted(file))
        {
            return Path.Exists(file);
        }
        string[] directories = (Environment.GetEnvironmentVariable("PATH") ?? "").Split(':');
        return directories.Any(directory => File.Exists(Path.Combine(directory, file)));
    }
}
