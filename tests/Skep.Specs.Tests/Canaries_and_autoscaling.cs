using Docker.Swarmkit.V1;
using Skep.Specs.Notations;
using Skep.Specs.Validation;

namespace Skep.Specs.Tests;

public sealed class Canaries_and_autoscaling
{
    [Fact]
    public void Read_their_notations_in_any_case_and_with_spaces()
    {
        Assert.Equal(new(2, TimeSpan.FromMinutes(5), TimeSpan.FromMinutes(65)), CanaryPolicy.Parse("2, Promote-After=5m"));
        Assert.Equal(new(1, 10, 70, null, 1000, "g"), AutoscalePolicy.Parse("MAX=10, cpu=70% ,lag=1000,group=g"));
    }

    [Theory]
    [InlineData("skep.canary", "101", "expected 1 to 100")]
    [InlineData("skep.canary", "1,promote-after=5", "expected a duration")]
    [InlineData("skep.canary", "1,promote-after=2h,deadline=1h", "must be longer")]
    [InlineData("skep.autoscale", "cpu=70%", "expected max=N")]
    [InlineData("skep.autoscale", "max=3,cpu=0.7", "as in cpu=70%")]
    [InlineData("skep.autoscale", "max=3,cpu=NaN%", "a positive number")]
    [InlineData("skep.autoscale", "min=4,max=3,cpu=70%", "min is greater")]
    [InlineData("skep.autoscale", "max=3,max=4", "given twice")]
    [InlineData("skep.autoscale", "max=3,lag=5", "lag and group")]
    [InlineData("skep.autoscale", "max=3,requests=5", "needs an HTTP route")]
    public void Refuse(string label, string value, string error) => Assert.Contains(error, ErrorOf(Spec(label, value)));

    [Theory]
    [InlineData("skep.canary", "1")]
    [InlineData("skep.autoscale", "max=3,cpu=70%")]
    public void Need_replicas_without_local_data_and_upgraded_managers(string label, string value)
    {
        ServiceSpec spec = Spec(label, value);
        Assert.Contains("only replicated services", ErrorOf(new(spec) { Global = new() }));
        spec.Task.Container.Mounts.Add(new Mount { Type = Mount.Types.Type.Volume, Source = "data", Target = "/data" });
        Assert.Contains("local volume data", ErrorOf(spec));

        spec.Annotations.Labels["skep.volumes"] = "per-node";
        SpecErrors errors = ServiceRules.Check(spec);
        ReplicaRules.CheckManagers(spec, static () => [new() { Role = NodeRole.Manager, Description = new() }], errors);
        Assert.Contains("upgrade the manager", Assert.Single(errors.All).Message);
    }

    private static string ErrorOf(ServiceSpec spec) => Assert.Single(ServiceRules.Check(spec).All).Message;

    private static ServiceSpec Spec(string label, string value) => new()
    {
        Annotations = new() { Name = "web", Labels = { [label] = value } },
        Task = new() { Container = new() { Image = "web" } },
        Replicated = new() { Replicas = 1 },
    };
}
