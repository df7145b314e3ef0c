namespace Skep.TestCluster;

/// <summary>The binaries under test: those in $SKEP_BIN, or else the ordinary ones that ./run and ./test build.</summary>
internal static class Programs
{
    public static readonly string Directory = Environment.GetEnvironmentVariable("SKEP_BIN") is { Length: > 0 } given
        ? given
        : Path.Combine(Repository.Root, "artifacts", "bin");

    public static string Swarmd => Path.Combine(Directory, "swarmd");

    public static string Swarmctl => Path.Combine(Directory, "swarmctl");

    /// <summary>Whether the binaries were compiled ahead of time, as in a package.</summary>
    public static bool AreNative => !File.Exists(Swarmd + ".dll");

    /// <summary>Fails the test if the binaries were not built.</summary>
    public static void Need() =>
        Assert.True(File.Exists(Swarmd) && File.Exists(Swarmctl), $"swarmd and swarmctl are not in {Directory}: ./test builds them");
}
