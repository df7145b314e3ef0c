namespace Skep.Bench.Shared;

/// <summary>The binaries that are measured: those in $SKEP_BIN, or in the repository's bin/.</summary>
internal static class Binaries
{
    public static string Directory { get; } =
        Path.GetFullPath(Environment.GetEnvironmentVariable("SKEP_BIN") ?? Path.Combine(FindRepository(), "bin"));

    public static string Swarmd => Find("swarmd");

    public static string Swarmctl => Find("swarmctl");

    /// <param name="name">The binary's name.</param>
    /// <param name="directory">The directory of another build.</param>
    /// <exception cref="InvalidOperationException">The binary is missing.</exception>
    public static string Find(string name, string? directory = null)
    {
        string path = Path.Combine(directory ?? Directory, name);
        return File.Exists(path)
            ? path
            : throw new InvalidOperationException($"there is no {path}: run ./run --build, or set SKEP_BIN");
    }

    private static string FindRepository()
    {
        string? directory = AppContext.BaseDirectory;
        while (directory is not null && !File.Exists(Path.Combine(directory, "Skep.slnx")))
        {
            directory = Path.GetDirectoryName(directory);
        }
        return directory ?? Environment.CurrentDirectory;
    }
}
