using Docker.Swarmkit.V1;
using Google.Protobuf.Collections;

namespace Skep.Specs.Stacks;

/// <summary>Carries over from a stored spec what a stack's file does not describe, so that the same file changes nothing. Pure.</summary>
internal static class KeptSettings
{
    /// <summary>The spec to store. It equals the stored spec, in whole or in its task and endpoint, if it means the same.</summary>
    /// <param name="stack">The specs of all declared services.</param>
    public static ServiceSpec Merge(
        ServiceSpec declared,
        ServiceSpec stored,
        bool keepsReplicas,
        Action<ServiceSpec, ServiceSpec?>? pinImage = null,
        IEnumerable<ServiceSpec>? stack = null)
    {
        ServiceSpec spec = ServiceDefaults.WithLabels(declared, stored);

        // A service that returns to the file after a failed rename must start again.
        bool wasStoppedByDeployment = stored is { Replicated.Replicas: 0 } && stored.Annotations.Labels.ContainsKey(StackLabels.StoppedFor);
        if (keepsReplicas && !wasStoppedByDeployment && stored.Replicated is { } had)
        {
            spec.Replicated?.Replicas = had.Replicas;
        }
        VolumeGroups.AddShared(spec, stored, stack ?? []);
        spec.Task?.ForceUpdate = stored.Task?.ForceUpdate ?? 0;
        if (spec.Task?.Container is { } container && stored.Task?.Container is { } old)
        {
            KeepImage(container, old);
        }
        pinImage?.Invoke(spec, stored);

        (ServiceSpec wanted, ServiceSpec present) = (Normalize(spec), Normalize(stored));
        bool isSame = wanted.Equals(present);
        ServiceSpec merged = isSame ? stored.Clone() : spec.Clone();
        merged.Endpoint = wanted.Endpoint.Equals(present.Endpoint) ? stored.Endpoint?.Clone() : merged.Endpoint;
        merged.Task = wanted.Task.Equals(present.Task) ? stored.Task?.Clone() : merged.Task;
        merged.Task?.Container?.PullOptions = spec.Task?.Container?.PullOptions?.Clone();
        return merged;
    }

    private static void KeepImage(ContainerSpec container, ContainerSpec old)
    {
        // The tag of a cluster's image is always pinned again.
        if (ClusterImage.Is(container.Image) || !ImageReference.TryParse(container.Image, out ImageReference? to)
            || !ImageReference.TryParse(old.Image, out ImageReference? from) || to.Repository != from.Repository)
        {
            return;
        }

        // A login stays only with its repository. A tag that the client could not pin keeps its digest, as in Docker.
        if (container.PullOptions is not { RegistryAuth.Length: > 0 })
        {
            container.PullOptions = old.PullOptions?.Clone();
        }
        if ((to.Tag ?? "latest") == (from.Tag ?? "latest") && (to.Digest is null ? from is not { Tag: null, Digest: not null }
            : to.Digest == from.Digest))
        {
            container.Image = old.Image;
        }
    }

    // Clients differ in the defaults and empty messages that they send, and in the order of what comes from mappings.
    private static ServiceSpec Normalize(ServiceSpec spec)
    {
        ServiceSpec normal = ServiceDefaults.Interpolate(spec);
        normal.Endpoint ??= new();
        normal.Task.Resources.Limits ??= new();
        normal.Task.Resources.Reservations ??= new();
        Sort(normal.Endpoint.Ports, static p => $"{p.TargetPort} {p.PublishedPort} {p.Protocol} {p.PublishMode}");
        Sort(normal.Task.Networks, static n => n.Target);
        foreach (NetworkAttachmentConfig network in normal.Task.Networks)
        {
            Sort(network.Aliases, static alias => alias);
        }
        if (normal.Task.Container is { } container)
        {
            container.PullOptions = null;
            container.Privileges ??= new();
            Sort(container.Env, static variable => variable.Split('=', 2)[0]);
            Sort(container.Mounts, static m => m.Target);
            Sort(container.Secrets, static s => s.File?.Name ?? "");
            Sort(container.Configs, static c => c.File?.Name ?? "");
            Sort(container.Ulimits, static u => u.Name);
        }
        return normal;
    }

    private static void Sort<T>(RepeatedField<T> items, Func<T, string> key)
    {
        T[] sorted = [.. items.OrderBy(key, StringComparer.Ordinal)];
        items.Clear();
        items.Add(sorted);
    }
}
