using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Specs.Labels;
using Swarmctl.Tests.Support;

namespace Swarmctl.Tests.Services;

public sealed class Routes_of_a_service : IAsyncLifetime
{
    private readonly FakeManager _manager = new();

    public async ValueTask InitializeAsync() => await _manager.StartAsync();

    public ValueTask DisposeAsync() => _manager.DisposeAsync();

    [Fact]
    public async Task Are_shown_by_inspect()
    {
        _manager.Control.AddService(1, "7", "");
        Service service = _manager.Control.Services[0];
        service.SpecVersion = LabelLevel.Record(1, SkepLabels.Level);
        service.Spec.Annotations.Labels["skep.route"] = "a.com:80,a.com/api:81";
        service.Spec.Annotations.Labels["skep.route-certificate"] = "tls";

        Assert.Matches(
            @"Routes +: a.com:80, a.com/api:81\nRoute Certificate +: tls\n",
            (await _manager.RunAsync("service", "inspect", "redis")).Succeeds().Output);
    }
}
