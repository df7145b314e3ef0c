using System.Security.Cryptography;
using Skep.Node;

namespace Swarmd.Install;

/// <summary>The installed binaries: in <c>/usr/bin</c> if they came from the Debian package, otherwise in <c>/usr/local/bin</c>.</summary>
internal static class InstalledBinaries
{
    /// <summary>The directory for binaries that did not come from the Debian package.</summary>
    public const string LocalDirectory = "/usr/local/bin";

    private const string PackageDirectory = "/usr/bin";

    private const UnixFileMode Page = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead | UnixFileMode.OtherRead;
    private const UnixFileMode Program = Page | UnixFileMode.UserExecute | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute;

    // Man pages, completions and licenses, which an extracted package has next to bin/.
    private static readonly string[] SharedDirectories = ["man", "bash-completion", "zsh", "fish", "doc"];

    public static IReadOnlyList<string> Names { get; } = ["swarmd", "swarmctl", "swarmd-supervisor"];

    /// <summary>Copies this binary and its siblings to the installation directory, unless they are already there.</summary>
    /// <returns>The directory, and whether anything has changed in it.</returns>
    /// <exception cref="NodeStartException">These binaries cannot be installed.</exception>
    public static (string Directory, bool HasChanged) Place()
    {
        string from = Path.TrimEndingDirectorySeparator(AppContext.BaseDirectory);
        if (from is PackageDirectory or LocalDirectory)
        {
            return (from, false);
        }
        if (File.Exists(Path.Combine(from, "swarmd.dll")))
        {
            throw new NodeStartException(
                $"{from} has a development build, which cannot be installed; ./run --build builds the production binaries");
        }
        if (Names.FirstOrDefault(n => !File.Exists(Path.Combine(from, n))) is { } missing)
        {
            throw new NodeStartException($"{from} lacks {missing}; extract the whole package and run its swarmd");
        }
        if (File.Exists(Path.Combine(PackageDirectory, Names[0])))
        {
            throw new NodeStartException(
                $"Skep is already installed from its Debian package. To use that, run on this machine: sudo {PackageDirectory}/swarmd "
                + "install, with --join-addr and --join-token to join a cluster. Otherwise upgrade it with sudo apt install "
                + "./skep_….deb, or remove it first: sudo apt remove skep");
        }
        bool changed = false;
        System.IO.Directory.CreateDirectory(LocalDirectory);
        foreach (string name in Names)
        {
            changed |= Copy(Path.Combine(from, name), Path.Combine(LocalDirectory, name));
        }
        CopyShared(Path.Combine(from, "..", "share"), Path.Combine(LocalDirectory, "..", "share"));
        return (LocalDirectory, changed);
    }

    /// <summary>Removes the binaries and their man pages, unless they belong to the Debian package.</summary>
    /// <returns>Whether there were any.</returns>
    public static bool Remove()
    {
        if (!File.Exists(Path.Combine(LocalDirectory, Names[0])))
        {
            return false;
        }
        foreach (string name in Names)
        {
            File.Delete(Path.Combine(LocalDirectory, name));
        }
        string shared = Path.GetFullPath(Path.Combine(LocalDirectory, "..", "share"));
        foreach (string file in SharedDirectories.Select(f => Path.Combine(shared, f)).Where(System.IO.Directory.Exists)
            .SelectMany(static f => System.IO.Directory.EnumerateFiles(f, "*", SearchOption.AllDirectories)).Where(IsOurs))
        {
            File.Delete(file);
        }
        return true;
    }

    /// <summary>Replaces a file atomically, so that a running binary is not affected.</summary>
    /// <returns>Whether the file changed.</returns>
    public static bool Copy(string from, string to)
    {
        if (File.Exists(to) && Digest(from).AsSpan().SequenceEqual(Digest(to)))
        {
            return false;
        }
        string beside = to + ".new";
        File.Copy(from, beside, overwrite: true);
        // Accessible to all users, regardless of the umask during extraction.
        File.SetUnixFileMode(beside, Names.Contains(Path.GetFileName(to)) && Path.GetDirectoryName(to) == LocalDirectory ? Program : Page);
        using (var copy = new FileStream(beside, FileMode.Open, FileAccess.Write))
        {
            copy.Flush(flushToDisk: true);
        }
        File.Move(beside, to, overwrite: true);
        return true;
    }

    private static byte[] Digest(string path)
    {
        using FileStream file = File.OpenRead(path);
        return SHA256.HashData(file);
    }

    private static void CopyShared(string from, string to)
    {
        foreach (string file in SharedDirectories.Select(f => Path.Combine(from, f)).Where(System.IO.Directory.Exists)
            .SelectMany(static f => System.IO.Directory.EnumerateFiles(f, "*", SearchOption.AllDirectories)).Where(IsOurs))
        {
            string target = Path.Combine(to, Path.GetRelativePath(from, file));
            System.IO.Directory.CreateDirectory(Path.GetDirectoryName(target)!);
            _ = Copy(file, target);
        }
    }

    private static bool IsOurs(string file) =>
        Path.GetFileName(file).TrimStart('_').StartsWith("swarm", StringComparison.Ordinal)
        || file.Contains("/doc/skep/", StringComparison.Ordinal);
}
