using System.Security.Cryptography;
using Skep.Linux;
using Skep.Node.Packages;

namespace Skep.Node.Upgrades;

/// <summary>This node's binaries, in the directory that it was started from.</summary>
internal sealed class NodeBinaries(string directory)
{
    // This part of a binary contains its build ID.
    private const int HeadBytes = 64 * 1024;

    private const int MayEnterAndWrite = 3;

    /// <summary>The path of the daemon's binary.</summary>
    public string Daemon => Path.Combine(directory, "swarmd");

    /// <summary>A fingerprint of the daemon's binary, which differs between builds.</summary>
    public string Mark => MarkOf(Daemon);

    /// <summary>Why this node cannot replace its binaries; null if it can.</summary>
    public string? WhyNot(NodeOptions options) =>
        Environment.ProcessId == 1 ? "swarmd is PID 1 of a container: start the container from a newer image"
        : File.Exists(Path.Combine(directory, "swarmd.dll")) ? "it runs a development build: rebuild it and restart swarmd"
        : options.ForceNewCluster || options.RestoreFrom is not null
        ? "swarmd was started with --force-new-cluster or --restore, which apply to a single start: restart it without them"
        : Libc.Access(directory, MayEnterAndWrite) != 0
        ? $"swarmd runs as {Environment.UserName}, who cannot write to {directory}: replace the binaries there "
            + "yourself, and restart swarmd"
        : null;

    /// <summary>Checks that a binary runs on this machine and accepts this process's flags.</summary>
    /// <exception cref="IOException">It does not.</exception>
    public static async Task TryAsync(string program, CancellationToken ct)
    {
        (int exitCode, string output) = await SystemCommand.TryAsync(program, [.. Environment.GetCommandLineArgs()[1..], "--version"], ct);
        if (exitCode != 0)
        {
            throw new IOException($"its swarmd does not run here: {output}");
        }
    }

    /// <summary>Whether the daemon's binary equals the one in a directory.</summary>
    public bool IsFrom(string source) => File.Exists(Path.Combine(source, "swarmd")) && MarkOf(Path.Combine(source, "swarmd")) == Mark;

    /// <summary>Copies the binaries to a directory.</summary>
    public void CopyTo(string target) => Copy(directory, target);

    public void Replace(string source) => Copy(source, directory);

    /// <summary>Replaces the binaries with those of a package, through dpkg if dpkg installed them.</summary>
    /// <param name="extracted">The directory with its extracted binaries.</param>
    /// <exception cref="IOException">dpkg failed, or the package is not a .deb.</exception>
    public async Task InstallAsync(string package, string extracted, CancellationToken ct)
    {
        if (!await AreDpkgsAsync(ct))
        {
            Replace(extracted);
            return;
        }

        if (!PackageBinaries.IsDeb(package))
        {
            throw new IOException(
                "the binaries belong to the Debian package skep: pass the .deb to swarmctl cluster upgrade; other nodes also accept it");
        }

        // The package's script must not restart the daemon that waits for it (packaging/debian/postinst).
        string[] command = ["SKEP_UPGRADES_ITSELF=1", "DEBIAN_FRONTEND=noninteractive", "dpkg", "--force-confold", "--install", package];
        (int exitCode, string output) = await SystemCommand.TryAsync("env", command, ct);
        if (exitCode != 0)
        {
            throw new IOException($"dpkg --install failed: {output}");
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

    // Rename, because a running binary cannot be overwritten.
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
