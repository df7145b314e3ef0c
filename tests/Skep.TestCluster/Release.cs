using Skep.TestEngine;

namespace Skep.TestCluster;

/// <summary>The binaries of a release in tests/releases.txt. A test that needs a missing one is skipped.</summary>
internal sealed class Release
{
    public static readonly Release V0_2 = new("0.2.0");
    public static readonly Release V0_3 = new("0.3.0");

    private readonly string _directory;

    private Release(string version)
    {
        Commit = File.ReadLines(Path.Combine(Repository.Root, "tests", "releases.txt"))
            .Select(static line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries))
            .Single(words => words.FirstOrDefault() == version)[1];
        Version = version;
        _directory = Path.Combine(ProgramCache.Directory, $"release-{Commit}");
    }

    public static Release Latest => V0_3;

    public string Version { get; }

    public string Commit { get; }

    public string Directory
    {
        get
        {
            Assert.SkipUnless(
                System.IO.Directory.Exists(_directory), $"release {Version} is not in {_directory}: ./test --install builds it");
            return _directory;
        }
    }

    public string Swarmd => Path.Combine(Directory, "swarmd");

    public string Swarmctl => Path.Combine(Directory, "swarmctl");

    /// <summary>Its Debian package, which ./test --vm builds for the latest release.</summary>
    public string Package => Path.Combine($"{_directory}-package", "skep.deb");

    /// <summary>Whether a program belongs to this release.</summary>
    public bool Contains(string program) => Path.GetDirectoryName(program) == _directory;
}
