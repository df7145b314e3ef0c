namespace Skep.Testing;

/// <summary>The checkout in which the tests were built. It may be read-only.</summary>
public static class Repository
{
    public static string Root { get; } = FindRoot();

    /// <summary>The C# files that people write, below these directories or else in the whole repository.</summary>
    public static IEnumerable<string> CodeFiles(params string[] directories) =>
        from directory in directories.Length == 0 ? ["src", "tests", "bench"] : directories
        from file in Directory.EnumerateFiles(Path.Combine(Root, directory), "*.cs", SearchOption.AllDirectories)
        where !Path.GetRelativePath(Root, file).Split('/').Any(static name => name is "obj" or "bin")
        select file;

    private static string FindRoot()
    {
        for (DirectoryInfo? directory = new(AppContext.BaseDirectory); directory is not null; directory = directory.Parent)
        {
            if (File.Exists(Path.Combine(directory.FullName, "Skep.slnx")))
            {
                return directory.FullName;
            }
        }
        throw new DirectoryNotFoundException(
            $"No directory above {AppContext.BaseDirectory} has Skep.slnx. Run the tests where they were built.");
    }
}
