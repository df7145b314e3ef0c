namespace Skep.Architecture.Tests;

/// <summary>The sources that these tests read.</summary>
internal static class Repository
{
    public static string Root { get; } = Find();

    /// <summary>Every C# file that people write: what the build makes is not among them.</summary>
    public static IEnumerable<string> CodeFiles(params string[] directories) =>
        (directories.Length == 0 ? ["src", "tests", "bench"] : directories)
            .SelectMany(static directory => Directory.EnumerateFiles(Path.Combine(Root, directory), "*.cs", SearchOption.AllDirectories))
            .Where(static file => !file.Contains("/obj/", StringComparison.Ordinal) && !file.Contains("/bin/", StringComparison.Ordinal));

    private static string Find()
    {
        string? directory = AppContext.BaseDirectory;
        while (directory is not null && !File.Exists(Path.Combine(directory, "Skep.slnx")))
        {
            directory = Path.GetDirectoryName(directory);
        }

        return directory ?? throw new InvalidOperationException("the tests do not run below the folder of Skep.slnx");
    }
}
