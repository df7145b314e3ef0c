using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Api;
using Skep.Specs;
using Skep.Specs.Validation;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Images;

/// <summary>Pins the image of a spec to one of the cluster's. Pure.</summary>
internal static class ImagePins
{
    private const string Field = "task.container.image";

    /// <summary>The pinned image that a service with these labels gets for a name; null if the cluster has none for it.</summary>
    public static ClusterImage? Resolve(IStoreView view, string image, IDictionary<string, string>? labels) =>
        ClusterImage.Named(image) is { } named && (named.Digest is null || ClusterImage.Is(image))
        && StoredImages.FindName(view, named.Name) is { } name && StoredImages.MayUse(name, labels)
        && StoredImages.EntryOf(name, named) is { } entry
            ? named with { Digest = entry.Digest }
            : null;

    /// <summary>Sets the image and the platform of a spec, which is changed in place.</summary>
    /// <param name="stored">The spec that it replaces, or null.</param>
    /// <returns>The same spec.</returns>
    public static ServiceSpec Pin(IStoreView view, ServiceSpec spec, ServiceSpec? stored, SpecErrors errors)
    {
        if (spec.Task?.Container is not { } container)
        {
            return spec;
        }
        (string image, string? before) = (container.Image, stored?.Task?.Container?.Image);
        bool isExplicit = ClusterImage.Is(image);
        if (!isExplicit && image == before)
        {
            return spec;
        }

        // A build whose name belongs to others is stored below the name of its stack. The plain name must not fall back to a registry.
        if (!isExplicit && ImageUses.Of(stored?.Task) is { } used && ClusterImage.Named(image) is { } asked
            && used.Name == $"{StackLabels.StackOf(spec.Annotations)}/{asked.Name}")
        {
            (image, isExplicit) = (new ClusterImage(used.Name, asked.Tag, null).ToString(), true);
        }
        if (Resolve(view, image, spec.Annotations?.Labels) is { } pinned)
        {
            container.Image = pinned.ToString();
            SetPlatforms(spec.Task, [PlatformOf(StoredImages.FindImage(view, pinned.Digest!)!)]);
        }
        else if (image == before && Resolve(view, image, stored?.Annotations?.Labels) is null)
        {
            // The image is gone, which must not prevent other changes.
            SetPlatforms(spec.Task, [.. stored!.Task.Placement?.Platforms ?? []]);
        }
        else if (isExplicit || LosesAccess(view, image.Split('@')[0], spec, stored))
        {
            errors.Add(Field, WhyNot(view, image), StatusCode.FailedPrecondition);
        }
        else if (ClusterImage.Is(before) && !image.Contains('@', StringComparison.Ordinal)
            && Equals(spec.Task.Placement?.Platforms, stored!.Task.Placement?.Platforms))
        {
            // That platform was the previous image's.
            spec.Task.Placement?.Platforms.Clear();
        }
        return spec;
    }

    /// <summary>Nodes report 32-bit ARM under several names, so Docker leaves that architecture out, too.</summary>
    public static Platform PlatformOf(StoredImage image) =>
        new() { Os = image.Os, Architecture = image.Architecture == "arm" ? "" : image.Architecture };

    // Without this, removing a label would silently replace the cluster's image with a registry's image of the same name.
    private static bool LosesAccess(IStoreView view, string tagged, ServiceSpec spec, ServiceSpec? stored) =>
        ImageUses.Of(stored?.Task) is { } used && Resolve(view, tagged, stored!.Annotations?.Labels)?.Name == used.Name
        && Resolve(view, tagged, spec.Annotations?.Labels) is null;

    private static void SetPlatforms(TaskSpec task, Platform[] platforms)
    {
        task.Placement ??= platforms.Length > 0 ? new() : null;
        task.Placement?.Platforms.Clear();
        task.Placement?.Platforms.Add(platforms.Select(static p => p.Clone()));
    }

    // It names neither the tags nor the labels' values of a name that the service may not use.
    private static string WhyNot(IStoreView view, string image)
    {
        string shown = UserText.Short(ImageReference.ForTable(image));
        return ClusterImage.Named(image) is { } named && StoredImages.FindName(view, named.Name) is { Labels.Count: > 0 }
            ? $"image {shown} is not in the cluster, or the service lacks one of its labels: see swarmctl image ls, then push the image "
                + "or add the labels to the service"
            : $"image {shown} is not in the cluster: push it with swarmctl image push";
    }
}
