using Docker.DotNet.Models;
using Skep.Agent.Executors;
using Skep.Agent.Executors.Docker.Podman;

namespace Skep.Agent.Tests.Executors.Docker;

/// <summary>The node cannot rely on the scheduler: a template may expand to anything, and the leader may run an earlier release.</summary>
public sealed class A_request_for_Podman
{
    [Theory]
    [InlineData("/a,type=bind,source=/")]
    [InlineData("/a\"b")]
    [InlineData("/a\nb")]
    public void Is_rejected_if_a_mounts_path_could_add_options(string target)
    {
        var request = new CreateContainerParameters { HostConfig = new() { Mounts = [new() { Type = "tmpfs", Target = target }] } };

        TaskRejectedException rejection = Assert.Throws<TaskRejectedException>(() => PodmanRequest.Adapt(request));

        Assert.Contains("Podman does not support commas", rejection.Message, StringComparison.Ordinal);
    }
}
