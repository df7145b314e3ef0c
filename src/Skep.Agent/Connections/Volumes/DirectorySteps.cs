using Skep.Agent.Executors;
using Skep.Api;
using Skep.Storage;
using Kind = Skep.V1.BindSource.Types.Kind;

namespace Skep.Agent.Connections;

/// <summary>What differs from a volume if a session is for a host directory.</summary>
internal sealed class DirectorySteps(string path)
{
    public string Path => path;

    /// <summary>False for a file, and for a network file system.</summary>
    public bool IsOnDisk => HostDirectory.Inspect(path).Kind != Kind.Other;

    public VolumeDirectory Existing => Directory.Exists(path)
        ? VolumeDirectory.OfHostPath(path)
        : throw new IOException($"the directory {Name} is missing, or its file system has failed; see swarmctl cluster status");

    private string Name => UserText.Short(path);

    /// <summary>Fails unless a restore can take the directory's place.</summary>
    public void Claim(bool mayReplace)
    {
        const string Drill = "restore the stack with --as, and copy the files from its volume";
        if (!IsOnDisk)
        {
            throw new IOException($"{Name} is a file or not on a local disk, and cannot be replaced; {Drill}");
        }

        // A mount inside it would move with the earlier files, and be deleted with them.
        if (MountTable.Inside(HostPath.Resolve(path)) is { } mount)
        {
            throw new IOException(
                $"{Name} cannot be replaced, because {UserText.Short(mount.Point)} is a mount point; unmount it permanently, which "
                + $"restores its files to the disk beneath, or {Drill}");
        }
        if (HostDirectory.HasBrokenLink(path))
        {
            throw new IOException($"{Name} has a symbolic link whose target is missing; mount its disk, or remove the link");
        }
        if (!mayReplace && HostDirectory.Inspect(path).HasData)
        {
            throw new IOException($"the directory {Name} has files: add --replace, which keeps them under another name");
        }
    }

    public VolumeDirectory Create()
    {
        Directory.CreateDirectory(path);
        return Existing;
    }

    /// <param name="suffix">Is added to the name of the present files; empty if there must be none.</param>
    /// <returns>Their new path, or null if there were none.</returns>
    public string? Activate(VolumeDirectory staged, string suffix)
    {
        Claim(mayReplace: suffix.Length > 0);
        string? replaced = Directory.EnumerateFileSystemEntries(staged.Data).Any() ? staged.Data + suffix : null;
        staged.Activate(replaced is null ? null : VolumeDirectory.OfHostPath(Directory.CreateDirectory(replaced).FullName));
        return replaced;
    }
}
