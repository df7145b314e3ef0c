using Docker.Swarmkit.V1;
using Skep.Agent.Executors.Docker;
using Skep.Api;
using Skep.Specs.Labels;

namespace Skep.Agent.Tests.Executors.Docker;

public sealed class ContainerValuesTests
{
    private readonly DockerRun.Given _secrets = new() { ById = { ["key-id"] = "s3cret", ["other-id"] = "not a value" } };

    private readonly SwarmTask _task = new()
    {
        ServiceAnnotations = new(),
        SpecVersion = LabelLevel.Record(1, SkepLabels.Level),
        Spec = new()
        {
            Container = new()
            {
                Env = { "URL=db://me:%secret.KEY%@db", "OTHER=%secret.other%" },
                Args = { "--key=%secret.KEY%" },
                Secrets =
                {
                    new SecretReference { SecretId = "key-id", File = new() { Name = "skep-value-KEY" } },
                    new SecretReference { SecretId = "other-id", File = new() { Name = "other" } },
                },
            },
        },
    };

    [Fact]
    public void The_container_gets_the_generated_values_and_the_task_keeps_its_references()
    {
        _task.ServiceAnnotations.Labels["skep.secret-values"] = "true";

        ContainerSpec container = ContainerValues.Expand(_task, _secrets).Spec.Container;

        Assert.Equal(["URL=db://me:s3cret@db", "OTHER=%secret.other%", "--key=s3cret"], container.Env.Concat(container.Args));
        Assert.DoesNotContain("s3cret", _task.ToString());
    }

    [Fact]
    public void Without_the_label_a_reference_is_text() => Assert.Same(_task, ContainerValues.Expand(_task, _secrets));
}
