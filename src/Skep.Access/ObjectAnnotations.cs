using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Store;

namespace Skep.Access;

/// <summary>Finds the name and labels of the objects that a role can be bound to.</summary>
internal static class ObjectAnnotations
{
    /// <summary>An object's name and labels. A task has the current ones of its service, or its framework's.</summary>
    public static Annotations? Of(IStoreObject? stored, IStoreView view) => stored switch
    {
        Service service => service.Spec?.Annotations,
        SwarmTask task when FrameworkTasks.FrameworkOf(task) is not null => task.ServiceAnnotations,
        SwarmTask task => view.Get<Service>(task.ServiceId)?.Spec?.Annotations,
        Secret secret => secret.Spec?.Annotations,
        Config config => config.Spec?.Annotations,
        Network network => network.Spec?.Annotations,
        _ => null,
    };
}
