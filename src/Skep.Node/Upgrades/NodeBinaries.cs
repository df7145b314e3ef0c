using System.Security.Cryptography;
using Skep.Linux;
using Skep.Node.Packages;

namespace Skep.Node.Upgrades;

/// <summary>The programs that this node runs, in the folder that it was started from.</summary>
internal sealed class NodeBinaries(string directory)
{
    // Here a program has its build id.
    private const int HeadBytes = 64 * 1024;

    private const int MayEnterAndWrite = 3;

    /// <summary>The daemon's own.</summary>
    public string Daemon => Path.Combine(directory, "swarmd");

    /// <summary>What the daemon's program looks like: another build looks different.</summary>
    public string Mark => MarkOf(Daemon);

    /// <summary>Why this node cannot exchange its programs; null if it can.</summary>
    public string? WhyNot(NodeOptions options) =>
        Environment.ProcessId == 1 ? "swarmd is the first process of a container: start the container from a newer image"
        : File.Exists(Path.Combine(directory, "swarmd.dll")) ? "it runs a development build: build it anew and restart swarmd"
        : options.ForceNewCluster || options.RestoreFrom is not null
        ? "swarmd was started with --force-new-cluster or --restore, which are for one start: restart it without them"
        : Libc.Access(directory, MayEnterAndWrite) != 0
        ? $"swarmd runs as {Environment.UserName}, who may not write to {directory}: exchange the programs there "
            + "yourself, and restart swarmd"
        : null;

    /// <summary>Asks a program whether it runs on this machine and takes the flags of this process.</summary>
    /// <exception cref="IOException">It does not.</exception>
    public static async Task TryAsync(string program, CancellationToken ct)
    {
        (int exitCode, string said) = await SystemCommand.TryAsync(program, [.. Environment.GetCommandLineArgs()[1..], "--version"], ct);
        if (exitCode != 0)
        {
            throw new IOException($"its swarmd does not run here: {said}");
        }
    }

    /// <summary>Whether the daemon's program is the one of a folder.</summary>
    public bool IsFrom(string source) => File.Exists(Path.Combine(source, "swarmd")) && MarkOf(Path.Combine(source, "swarmd")) == Mark;

    /// <summary>Copies the programs elsewhere.</summary>
    public void CopyTo(string target) => Copy(directory, target);

    /// <summary>Puts others in their place.</summary>
    public void Replace(string source) => Copy(source, directory);

    /// <summary>Puts those of a package in their place: with dpkg, if they came by dpkg.</summary>
    /// <param name="package">The file of the package.</param>
    /// <param name="unpacked">The folder with its programs.</param>
    /// <exception cref="IOException">dpkg refuses, or the package is none of dpkg's.</exception>
    public async Task InstallAsync(string package, string unpacked, CancellationToken ct)
    {
        if (!await AreDpkgsAsync(ct))
        {
            Replace(unpacked);
            return;
        }

        if (!PackageBinaries.IsDeb(package))
        {
            throw new IOException(
                "the programs here belong to the Debian package skep: give swarmctl cluster upgrade the .deb, which other nodes take, too");
        }

        // The package's script must not restart the daemon that waits for it (packaging/debian/postinst).
        string[] command = ["SKEP_UPGRADES_ITSELF=1", "DEBIAN_FRONTEND=noninteractive", "dpkg", "--force-confold", "--install", package];
        (int exitCode, string said) = await SystemCommand.TryAsync("env", command, ct);
        if (exitCode != 0)
        {
            throw new IOException($"dpkg --install failed: {said}");
        }
    }

    private async Task<bool> AreDpkgsAsync(CancellationToken ct) =>
        File.Exists("/usr/bin/dpkg-query")
        && (await SystemCommand.TryAsync("/usr/bin/dpkg-query", ["--search", Daemon], ct)).ExitCode == 0;

    private static string MarkOf(string program)
    {
        using FileStream file = File.OpenRead(program);
        byte[] head = new byte[HeadBytes];
        int read = file.ReadAtLeast(head, head.Length, throwOnEndOfStream: false);
        return $"{Convert.ToHexStringLower(SHA256.HashData(head.AsSpan(0, read)))}-{file.Length}";
    }

    // By renaming, since a program that runs cannot be written to.
    private static void Copy(string source, string target)
    {
        foreach (string name in OwnBinaries.Names)
        {
            string beside = Path.Combine(target, $".{name}.new");
            File.Copy(Path.Combine(source, name), beside, overwrite: true);
            using (var copy = new FileStream(beside, FileMode.Open, FileAccess.Write))
            {
                copy.Flush(flushToDisk: true);
            }

            File.Move(beside, Path.Combine(target, name), overwrite: true);
        }

        WholeFile.SyncDirectory(target);
    }
}
