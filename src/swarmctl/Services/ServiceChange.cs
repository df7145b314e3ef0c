using Docker.Swarmkit.V1;
using Skep.Specs;
using Skep.Specs.Labels;
using Swarmctl.Connection;

namespace Swarmctl.Services;

/// <summary>Changes an existing service: sets a new spec, or restores the one before the last update.</summary>
internal static class ServiceChange
{
    /// <summary>Changes the spec; returns the unchanged service if the spec stays the same.</summary>
    /// <param name="name">The name or id that the user gave.</param>
    /// <param name="change">Changes a copy of the spec.</param>
    public static Task<Service> MakeAsync(Session s, string name, Func<ServiceSpec, Task> change, CancellationToken ct)
    {
        ServiceSpec? wanted = null;
        return VersionedChange.MakeAsync(
            () => s.ServiceAsync(name, ct),
            service => service.Meta?.Version,
            async service =>
            {
                wanted = service.Spec.Clone();
                await change(wanted);
                RefuseIgnoredScaling(service.Spec, wanted);
                EngineApiMounts.Restrict(wanted);
                return wanted.Equals(service.Spec) ? service : await PlannedChange.CommitAsync(
                    s, service, wanted, () => SendAsync(s, service, wanted, UpdateServiceRequest.Types.Rollback.None, ct), ct);
            },
            service => service.Spec.Equals(wanted));
    }

    /// <summary>Restores the spec before the last update.</summary>
    public static Task<Service> RollBackAsync(Session s, string name, CancellationToken ct) => VersionedChange.MakeAsync(
        () => s.ServiceAsync(name, ct),
        service => service.Meta?.Version,
        async service =>
        {
            await PlannedChange.WarnAsync(s, service, service.PreviousSpec, ct);
            return await SendAsync(s, service, service.Spec, UpdateServiceRequest.Types.Rollback.Previous, ct);
        },
        isMade: static _ => false);

    // The manager would keep the number, because it cannot tell this from the deployment of a file.
    private static void RefuseIgnoredScaling(ServiceSpec stored, ServiceSpec wanted)
    {
        if (wanted.Replicated is { Replicas: var replicas } && replicas != stored.Replicated?.Replicas
            && SkepLabels.Requested(wanted).Autoscaling is { } policy && policy.Keep(replicas, stored.Replicated?.Replicas) != replicas)
        {
            throw new UserException(
                $"{stored.Annotations.Name} is autoscaled from {policy.Min} to {policy.Max} replicas: change these with --autoscale, "
                + "or end it with --autoscale off");
        }
    }

    private static async Task<Service> SendAsync(
        Session s, Service service, ServiceSpec spec, UpdateServiceRequest.Types.Rollback rollback, CancellationToken ct)
    {
        var request = new UpdateServiceRequest
        {
            ServiceId = service.Id,
            ServiceVersion = service.Meta?.Version,
            Spec = spec,
            Rollback = rollback,
        };
        return (await s.Control.UpdateServiceAsync(request, cancellationToken: ct)).Service;
    }
}
