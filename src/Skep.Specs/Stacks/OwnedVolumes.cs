using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Specs.Labels;
using Skep.V1;

namespace Skep.Specs.Stacks;

/// <summary>
/// The volumes that a stack has created, and that its operators may therefore mount. The leader checks that no node has reported such a
/// name before. A node that joins later may have it all the same, so the mounts carry a label. The engine stores that only on a volume
/// that it creates, and the node refuses a volume without it. Pure.
/// </summary>
public static class OwnedVolumes
{
    /// <summary>On a mount, and so on the engine's volume: the label of the role for which it was created.</summary>
    public const string OwnerLabel = "skep.owner";

    public const int MaxPerStack = 1_000;

    /// <summary>Whether a mount is a named volume without a driver and its options.</summary>
    public static bool IsPlain(Mount mount) =>
        mount is { Type: Mount.Types.Type.Volume, Source.Length: > 0, VolumeOptions: null or { DriverConfig: null } };

    /// <summary>Whether a stack could own a mount's volume: it is not external, and its name begins with the stack's.</summary>
    public static bool IsDeclaredBy(Mount mount, string stack) =>
        IsPlain(mount) && NamedVolumes.IsValid(mount.Source) && mount.Source.StartsWith(stack + "_", StringComparison.Ordinal)
        && mount.VolumeOptions?.Labels.GetValueOrDefault(StackLabels.Namespace) == stack;

    /// <summary>The names of the stacks that could own a volume.</summary>
    public static IEnumerable<string> PossibleOwnersOf(string volume) =>
        volume.Index().Where(static letter => letter.Item == '_').Select(letter => volume[..letter.Index]);

    public static bool Owns(this StackAccess stack, string volume) =>
        stack.CheckedVolumes.Contains(volume) || stack.TrustedVolumes.Contains(volume);

    /// <summary>Whether a stack owns a volume, or was granted it: by its name, or as the volume of a slot.</summary>
    public static bool Entrusts(this StackAccess stack, string volume)
    {
        string prefix = StackGrants.OfVolume("");
        return stack.Owns(volume) || stack.Grants.Where(grant => grant.StartsWith(prefix, StringComparison.Ordinal))
            .Any(grant => grant[prefix.Length..] == volume || IsOfSlot(grant[prefix.Length..]));

        bool IsOfSlot(string granted) => granted.Split("{{.Task.Slot}}") is [var before, var after]
            && volume.Length > before.Length + after.Length
            && volume.StartsWith(before, StringComparison.Ordinal) && volume.EndsWith(after, StringComparison.Ordinal)
            && volume[before.Length..^after.Length] is [not '0', ..] slot && slot.All(char.IsAsciiDigit);
    }

    /// <summary>Whether the stack's operators may give a service a mount without a grant.</summary>
    public static bool Allows(this StackAccess stack, ServiceSpec spec, Mount mount)
    {
        bool isChecked = SkepLabels.Requested(spec)[SkepLabels.OwnVolumes] is not null && OwnerOf(mount) == MarkOf(stack);
        return IsPlain(mount)
            && (stack.TrustedVolumes.Contains(mount.Source) || (isChecked && stack.CheckedVolumes.Contains(mount.Source)));
    }

    /// <summary>The owner that a node must find on a mount's volume; null if it is not checked.</summary>
    public static string? OwnerOf(Mount mount) => mount.VolumeOptions?.Labels.GetValueOrDefault(OwnerLabel);

    /// <summary>
    /// Marks exactly those mounts that a node must check. A granted volume may have any data. The spec is changed in place.
    /// </summary>
    public static void Mark(ServiceSpec spec, StackAccess stack)
    {
        spec.Annotations?.Labels.Remove(SkepLabels.OwnVolumes.Name);
        foreach (Mount mount in spec.Task?.Container?.Mounts ?? [])
        {
            mount.VolumeOptions?.Labels.Remove(OwnerLabel);
            if (IsPlain(mount) && stack.CheckedVolumes.Contains(mount.Source) && !stack.Grants.Contains(StackGrants.OfVolume(mount.Source)))
            {
                (mount.VolumeOptions ??= new()).Labels[OwnerLabel] = MarkOf(stack);
                spec.Annotations?.Labels[SkepLabels.OwnVolumes.Name] = "true";
            }
        }
    }

    /// <summary>The error for a volume that a stack cannot own.</summary>
    public static string ExistsAlready(string stack, string? newOwner, string volume) =>
        $"volume {volume} was not created by stack {UserText.Short(stack)}: use another name, or ask an administrator to run "
        + StackGrants.CommandFor(stack, newOwner, [StackGrants.OfVolume(volume)]);

    /// <summary>The value of <see cref="OwnerLabel"/>. The engine never changes it, so a later owner of the name does not match.</summary>
    public static string MarkOf(StackAccess stack) => stack.Owner.Length > 0 ? stack.Owner : StackOwners.LabelOf(stack.Name);
}
