using Docker.Swarmkit.V1;
using Skep.Specs;
using Skep.Specs.Routes;
using Skep.Store;
using Skep.V1;

namespace Skep.Access.Rules;

/// <summary>
/// A user who adds a host to <c>skep.route</c> must be able to operate the services that have it. Admission lets the services of a stack
/// share a host, but anyone can put a stack's label on a service. Traefik's labels are never refused, because they may be meant for the
/// user's own Traefik; the leader does not serve those that would join another team's host.
/// </summary>
internal static class RouteChecks
{
    /// <param name="stored">The service to update; null for a new one.</param>
    public static void Check(Caller caller, ServiceSpec spec, Service? stored)
    {
        IStoreView view = caller.View;
        foreach (HttpRoute route in caller.Has(Permission.Operate) ? [] : AddedRoutes.Of(spec, stored))
        {
            // A service that has the host already can only collide with the same path.
            StoredHost? record = SharedKinds.Hosts.Find(view, route.Host);
            bool hasHost = record?.Stack == (StackLabels.StackOf(spec.Annotations) ?? "")
                && record.Claims.Any(c => c.ServiceId == stored?.Id);
            IEnumerable<StoredClaim> rivals = hasHost
                ? record!.Claims.Where(c => c.Path == route.Path)
                : AddedRoutes.Overlapping(route.Host, () => SharedKinds.Hosts.Keys(view))
                    .SelectMany(host => SharedKinds.Hosts.Find(view, host)?.Claims ?? []);
            foreach (Service holder in rivals.Select(c => view.Get<Service>(c.ServiceId)).OfType<Service>())
            {
                string host = route.Host.Length > 0 ? route.Host : "*";
                caller.Require(Permission.Operate, holder.Spec.Annotations, $"host {host} is in use by another service, and sharing it");
            }
        }
    }
}
