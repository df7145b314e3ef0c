using Docker.Swarmkit.V1;
using Google.Protobuf;
using Skep.Manager.Routing;
using Skep.Manager.Routing.Claims;
using Skep.Specs.Labels;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Tests.Routing.Certificates;

/// <summary>Writes what users would: routes, secrets and settings. Objects have their names as IDs.</summary>
internal static class SiteStore
{
    public static async Task RouteAsync(this ClusterStore store, string name, string hosts, string? secret = null)
    {
        var spec = new ServiceSpec { Annotations = new() { Name = name }, Task = new() { Container = new() } };
        spec.Annotations.Labels[SkepLabels.Route.Name] = string.Join(',', hosts.Split(' ').Select(static host => $"{host}:80"));
        if (secret is not null)
        {
            spec.Annotations.Labels[SkepLabels.RouteCertificate.Name] = secret;
        }
        var service = new Service { Id = name, Spec = spec, SpecVersion = SkepLabels.SpecVersionOf(spec, null, 0, SkepLabels.Level) };
        await store.UpdateAsync(tx => tx.Create(service));
        var claims = new ClaimKeeper(store);
        claims.Load(store.CaptureLists());
        await claims.StepAsync(CancellationToken.None);
    }

    public static Task RemoveServiceAsync(this ClusterStore store, string name) => store.UpdateAsync(tx => tx.Remove<Service>(name));

    public static Task SecretAsync(this ClusterStore store, string name, string data) => store.UpdateAsync(tx => tx.Create(
        new Secret { Id = name, Spec = new() { Annotations = new() { Name = name }, Data = ByteString.CopyFromUtf8(data) } }));

    public static Task SetAsync(this ClusterStore store, Action<RoutingSettings> change) => store.UpdateAsync(tx =>
    {
        RoutingSettings settings = StoredSettings.Of(tx);
        change(settings);
        StoredSettings.Put(tx, settings);
    });
}
