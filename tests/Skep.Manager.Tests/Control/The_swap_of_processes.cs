using Docker.Swarmkit.V1;
using Skep.Specs;
using Skep.Specs.Labels;

namespace Skep.Manager.Tests.Control;

public sealed class The_swap_of_processes
{
    [Fact]
    public async Task Is_limited_for_a_new_service_and_stays_unlimited_for_one_of_an_earlier_release()
    {
        using var cluster = new ControlCluster();
        ServiceSpec spec = ControlCluster.ServiceSpec();
        spec.Task.Generic = ProcessRuntime.Pack(new() { Command = { "/bin/true" } });
        spec.Task.Resources = new() { Limits = new() { MemoryBytes = 16 << 20 } };
        Service created = await cluster.CreateService(spec);
        cluster.Add(new Service { Id = "earlier", Spec = new(spec) { Annotations = new() { Name = "earlier" } } });

        async Task<string?> AfterUpdateAsync(string id) => SkepLabels.Of(
            await cluster.UpdateService(cluster.Get<Service>(id), static s => s.Task.Resources.Limits.MemoryBytes *= 2))[SkepLabels.Swap];

        Assert.Equal((SkepLabels.Limited, null), (await AfterUpdateAsync(created.Id), await AfterUpdateAsync("earlier")));
    }
}
