using Docker.Swarmkit.V1;
using Swarmctl.Clusters;

namespace Swarmctl.Tests.Clusters;

public sealed class DowngradeCheckTests
{
    private static readonly string Volume = new('a', 64);

    [Theory]
    [InlineData("/tmp/skep_0.3.0_amd64.deb", true)]
    [InlineData("skep-0.2.0-linux-arm64.tar.gz", true)]
    [InlineData("skep_0.4.0~202612290000_amd64.deb", false)]
    [InlineData("skep_0.10.0_amd64.deb", false)]
    [InlineData("renamed.deb", false)]
    public void A_release_is_recognized_by_the_name_of_its_package(string path, bool ignoresPins) =>
        Assert.Equal(ignoresPins, DowngradeCheck.IgnoresPins(path));

    [Fact]
    public void Pinned_services_refuse_it_until_they_are_changed_as_advised()
    {
        Service service = Pinned();

        Assert.EndsWith(
            "\n  swarmctl service update db --constraint-add node.id==n1"
            + $"\n  swarmctl service update db --mount-add type=volume,source={Volume},target=/data",
            DowngradeCheck.WhyRefused([service]),
            StringComparison.Ordinal);

        service.Spec.Task.Placement = new() { Constraints = { "node.id==n1" } };
        service.Spec.Task.Container.Mounts.Add(new Mount { Type = Mount.Types.Type.Volume, Source = Volume, Target = "/data" });
        Assert.Null(DowngradeCheck.WhyRefused([service]));
    }

    private static Service Pinned() => new()
    {
        Spec = new()
        {
            Annotations = new() { Name = "db", Labels = { ["skep.image-volumes"] = $"1:{Volume}:/data", ["skep.bind-node"] = "n1" } },
            Task = new()
            {
                Container = new() { Mounts = { new Mount { Type = Mount.Types.Type.Bind, Source = "/srv/files", Target = "/files" } } },
            },
        },
    };
}
