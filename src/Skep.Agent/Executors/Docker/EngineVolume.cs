using System.Text.Json.Nodes;
using Skep.Linux;
using Skep.Specs;
using Skep.Specs.Stacks;
using Skep.Storage;
using Skep.V1;

namespace Skep.Agent.Executors.Docker;

/// <summary>A volume as the engine describes it.</summary>
internal sealed class EngineVolume(JsonNode json)
{
    private const int MaxErrorChars = 200;

    public string Name => Field("Name");

    /// <summary>Anonymous volumes come and go with their containers, unless a task mounts one by its name.</summary>
    public bool IsReported => !NamedVolumes.IsAnonymous(Name) || (IsLocal && IdentityFile.Exists);

    /// <summary>Whether its data is on this node alone.</summary>
    public bool IsLocal => NamedVolumes.IsLocal(Field("Driver"), Option("type"));

    /// <summary>
    /// The directory with its data; null if the engine mounts that from a device while a container uses it.
    /// </summary>
    public string? DataDirectory
    {
        get
        {
            if (Option("device") is not { Length: > 0 } device)
            {
                return Mountpoint;
            }
            bool isBind = (Option("o") ?? "").Split(',').Any(static option => option is "bind" or "rbind");
            return isBind ? device : null;
        }
    }

    public IdentityFile IdentityFile => new(Path.GetDirectoryName(Mountpoint) ?? "", DataDirectory);

    /// <summary>The value of <see cref="OwnedVolumes.OwnerLabel"/>; empty if it has no valid one.</summary>
    public string Owner =>
        (string?)(json["Labels"] as JsonObject)?[OwnedVolumes.OwnerLabel] is { Length: <= StackOwners.MaxLabelChars } owner ? owner : "";

    private string Mountpoint => Field("Mountpoint");

    /// <summary>Reads the volume's state from the disk.</summary>
    public DiskVolume Inspect()
    {
        if (!IsLocal)
        {
            return new() { Name = Name, Exists = true, IsRemote = true };
        }
        try
        {
            DiskVolume volume = IdentityFile.Inspect();

            // A clone of this machine has the same inodes.
            (volume.Name, volume.DirectoryKey) = (Name, $"{BootId.OfKernel}:{volume.DirectoryKey}");
            return volume;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // What cannot be read must not pass for empty.
            return new() { Name = Name, Exists = true, HasData = true, Error = string.Concat(e.Message.Take(MaxErrorChars)) };
        }
    }

    private string Field(string key) => (string?)json[key] ?? "";

    private string? Option(string name) => (string?)(json["Options"] as JsonObject)?[name];
}
