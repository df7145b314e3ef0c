using Docker.Swarmkit.V1;
using Skep.Registries;
using Skep.Specs;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Registries;

/// <summary>The cluster's registry logins, by registry. They are never copied into a stored spec, so no API can reveal them.</summary>
internal static class StoredLogins
{
    public static StoredKind<ClusterLogin> Kind { get; } = new(ConfidentialKinds.Prefix + "registry-login.v1", ClusterLogin.Parser);

    /// <summary>The login for an image's registry; null if the cluster has none.</summary>
    public static RegistryLogin? For(IStoreView view, ImageReference image) =>
        Kind.Find(view, image.Domain.ToLowerInvariant()) is { } login
            ? new(RegistryAddress.ServerOf(login.Registry), login.Username, login.Password, "")
            : null;

    /// <summary>A task as its node gets it: with the cluster's login, unless it has its own or has ended.</summary>
    public static SwarmTask AddTo(IStoreView view, SwarmTask task)
    {
        if (task.Status?.State > TaskState.Running || task.Spec?.Container is not { } container
            || container.PullOptions?.RegistryAuth.Length > 0
            || !ImageReference.TryParse(container.Image, out ImageReference? image) || For(view, image) is not { } login)
        {
            return task;
        }
        SwarmTask sent = task.Clone();
        sent.Spec.Container.PullOptions = new() { RegistryAuth = login.ToEngineHeader() };
        return sent;
    }
}
