using System.Globalization;
using System.Text;
using Skep.Linux;
using Skep.Storage.Trees;
using Skep.V1;

namespace Skep.Storage;

/// <summary>
/// The file with the identity of a volume's copy. It is beside the data, so that applications neither see nor copy it,
/// and the engine deletes it with the volume. Its lines are the format's version, the ID, the generation, the inode of
/// the data directory, <c>current</c> or <c>superseded</c>, and the node that has superseded it.
/// </summary>
/// <param name="directory">The engine's directory for the volume.</param>
/// <param name="data">The directory with the data; null if that is visible only while the volume is mounted.</param>
public sealed class IdentityFile(string directory, string? data)
{
    public const string Name = "skep-identity";

    private const string Format = "1", Current = "current", Superseded = "superseded";
    private const int MaxBytes = 4_096;

    // Two writers of one file would share its temporary name.
    private static readonly Lock WriteGate = new();

    public bool Exists => File.Exists(FilePath);

    private string FilePath => Path.Combine(directory, Name);

    /// <summary>Describes the volume as it is on the disk.</summary>
    /// <exception cref="IOException">The directory cannot be read.</exception>
    /// <exception cref="UnauthorizedAccessException">swarmd may not read it.</exception>
    public DiskVolume Inspect()
    {
        var volume = new DiskVolume { Exists = true, HasData = data is null || HasEntries(data) };
        using (var own = Inode.OpenRoot(directory))
        {
            volume.DirectoryKey = $"{own.Status.Device:x}:{own.Status.Number:x}";
        }

        // An application may empty its volume. An empty directory that is also another one is a mount point without its
        // disk.
        if (Read() is (VolumeIdentity identity, ulong inode) && (volume.HasData || inode == InodeOfData()))
        {
            volume.Identity = identity;
        }
        return volume;
    }

    /// <exception cref="IOException">The file cannot be written. An existing one is unchanged.</exception>
    /// <exception cref="UnauthorizedAccessException">swarmd may not write it.</exception>
    public void Write(VolumeIdentity identity)
    {
        string state = identity.IsSuperseded ? Superseded : Current;
        string successor = identity.SupersededBy.ReplaceLineEndings(" ");
        string text = $"{Format}\n{identity.Id}\n{identity.Generation}\n{InodeOfData()}\n{state}\n{successor}\n";
        lock (WriteGate)
        {
            WholeFile.Write(FilePath, Encoding.UTF8.GetBytes(text));
        }
    }

    private static bool HasEntries(string path) =>
        Directory.Exists(path) && Directory.EnumerateFileSystemEntries(path).Any();

    // A file that is corrupt counts as none, so a person decides about the data.
    private (VolumeIdentity Identity, ulong Inode)? Read()
    {
        if (new FileInfo(FilePath) is not { Exists: true, Length: <= MaxBytes })
        {
            return null;
        }
        if (File.ReadAllLines(FilePath) is [Format, var id, var generationText, var inodeText, var state, var successor]
            && state is Current or Superseded
            && ulong.TryParse(generationText, CultureInfo.InvariantCulture, out ulong generation)
            && ulong.TryParse(inodeText, CultureInfo.InvariantCulture, out ulong inode))
        {
            return (new() { Id = id, Generation = generation, IsSuperseded = state == Superseded, SupersededBy = successor }, inode);
        }
        return null;
    }

    private ulong InodeOfData()
    {
        if (!Directory.Exists(data))
        {
            return 0;
        }
        using var root = Inode.OpenRoot(data);
        return root.Status.Number;
    }
}
