using Skep.TestEngine;

namespace Skep.TestCluster;

/// <summary>The paths of the programs in tests/conda-packages.txt. A test that needs a missing one is skipped.</summary>
internal static class CondaPrograms
{
    /// <summary>A current version of Docker's command line; Debian's is 20.10.</summary>
    public static string Docker => Find("docker");

    public static string Compose => Find("docker-compose");

    public static string Traefik => Find("traefik");

    public static string Prometheus => Find("prometheus");

    public static string Podman => Find("podman");

    public static string Weed => Find("weed");

    private static string Find(string program)
    {
        string[] row = File.ReadLines(Path.Combine(Repository.Root, "tests", "conda-packages.txt"))
            .Select(static line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries))
            .Single(words => words is [not "#", _, var name] && name == program);
        string prefix = Path.Combine(ProgramCache.Directory, "conda", $"{row[0]}-{row[1]}");
        Assert.SkipUnless(
            File.Exists(Path.Combine(prefix, "installed")),
            $"{row[0]} {row[1]} is not in {prefix}: ./test --install installs it with micromamba");
        return Path.Combine(prefix, "bin", program);
    }
}
