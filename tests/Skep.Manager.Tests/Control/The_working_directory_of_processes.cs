using Docker.Swarmkit.V1;
using Skep.Specs;
using Skep.Specs.Labels;

namespace Skep.Manager.Tests.Control;

public sealed class The_working_directory_of_processes : IDisposable
{
    private readonly ControlCluster _cluster = new();

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public async Task Is_private_for_a_new_service_also_after_an_update_that_replaces_the_labels()
    {
        Service service = await _cluster.CreateService(Spec());
        Assert.Equal(SkepLabels.Private, service.Spec.Annotations.Labels[SkepLabels.Workdir.Name]);

        Assert.Equal(SkepLabels.Private, (await UpdateAsync(service.Id)).Labels[SkepLabels.Workdir.Name]);
    }

    [Fact]
    public async Task Does_not_change_for_a_service_that_an_earlier_version_created()
    {
        _cluster.Add(new Service { Id = "earlier", Spec = Spec() });

        Assert.Empty((await UpdateAsync("earlier")).Labels);
    }

    private static ServiceSpec Spec()
    {
        ServiceSpec spec = ControlCluster.ServiceSpec();
        spec.Task.Generic = ProcessRuntime.Pack(new() { Command = { "/bin/true" } });
        return spec;
    }

    private async Task<Annotations> UpdateAsync(string id) =>
        (await _cluster.UpdateService(_cluster.Get<Service>(id), static spec => spec.Annotations.Labels.Clear())).Spec.Annotations;
}
