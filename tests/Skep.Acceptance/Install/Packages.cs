namespace Skep.Acceptance.Install;

/// <summary>The packages of the binaries under test, built once, when a test first needs them.</summary>
public sealed class Packages : IDisposable
{
    private readonly Lazy<Task<string>> _directory = new(() => MakeAsync());

    /// <summary>The Debian package.</summary>
    public async Task<string> DebAsync() => Directory.GetFiles(await _directory.Value, "skep_*_amd64.deb").Single();

    /// <summary>The tarball for other distributions.</summary>
    public async Task<string> TarballAsync() => Directory.GetFiles(await _directory.Value, "skep-*-linux-amd64.tar.gz").Single();

    /// <summary>Packages the binaries again, into a directory that the caller deletes.</summary>
    /// <param name="environment">Variables set meanwhile.</param>
    public static Task<string> MakeAsync(IReadOnlyDictionary<string, string>? environment = null) =>
        MakeAsync(Programs.Directory, environment);

    /// <summary>Packages another build with the same behavior.</summary>
    public static async Task<string> MakeLaterAsync()
    {
        string programs = Directory.CreateTempSubdirectory("skep-later-").FullName;
        try
        {
            foreach (string name in (string[])["swarmd", "swarmctl", "swarmd-supervisor"])
            {
                File.Copy(Path.Combine(Programs.Directory, name), Path.Combine(programs, name));
            }
            // A program may have anything behind its end.
            await File.AppendAllTextAsync(Path.Combine(programs, "swarmd"), "later");
            return await MakeAsync(programs, null);
        }
        finally
        {
            Directory.Delete(programs, recursive: true);
        }
    }

    private static async Task<string> MakeAsync(string programs, IReadOnlyDictionary<string, string>? environment)
    {
        Assert.SkipUnless(File.Exists(Programs.Swarmctl), $"swarmctl is not in {Programs.Directory}: ./run --build puts it there");
        Assert.SkipUnless(File.Exists("/usr/bin/dpkg-deb"), "there is no /usr/bin/dpkg-deb (Debian: dpkg)");
        string directory = Directory.CreateTempSubdirectory("skep-packages-").FullName;
        try
        {
            _ = (await Shell.RunAsync(
                Path.Combine(Repository.Root, "eng/package.sh"),
                [programs, directory],
                environment: environment,
                timeout: TimeSpan.FromMinutes(5))).Ok;
            return directory;
        }
        catch
        {
            Directory.Delete(directory, recursive: true);
            throw;
        }
    }

    public void Dispose()
    {
        if (_directory is { IsValueCreated: true, Value.IsCompletedSuccessfully: true })
        {
            Directory.Delete(_directory.Value.Result, recursive: true);
        }
    }
}
