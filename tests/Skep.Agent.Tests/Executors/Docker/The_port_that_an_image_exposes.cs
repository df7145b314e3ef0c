using Docker.DotNet.Models;
using Skep.Agent.Executors.Docker;
using Skep.Specs.Routes;

namespace Skep.Agent.Tests.Executors.Docker;

public sealed class The_port_that_an_image_exposes
{
    private const string Rule = "traefik.http.routers.web.rule";

    [Theory]
    [InlineData("8080/tcp", 8080u)]
    [InlineData("8080/tcp 53/udp", 8080u)]
    [InlineData("8080/tcp 9000/tcp", null)]
    [InlineData("53/udp", null)]
    public void Is_reported_if_it_is_the_only_TCP_port(string exposed, uint? expected) => Assert.Equal(expected, Report(exposed, Rule));

    [Fact]
    public void Is_not_reported_if_a_label_names_a_port() =>
        Assert.Null(Report("8080/tcp", "traefik.http.services.web.loadbalancer.server.port"));

    private static uint? Report(string exposed, string serviceLabel)
    {
        var task = new SwarmTask
        {
            ServiceAnnotations = new() { Labels = { [serviceLabel] = "80" } },
            Spec = new() { Container = new() { Labels = { [Rule] = "Host(`a.test`)" } } },
        };
        var container = new ContainerInspectResponse
        {
            Config = new() { ExposedPorts = exposed.Split(' ').ToDictionary(static port => port, static _ => default(EmptyStruct)) },
        };
        task.Status = new() { PortStatus = ContainerPorts.Status(container, task) };
        Assert.Empty(ImagePort.PublishedIn(task.Status.PortStatus));
        return ImagePort.Of(task);
    }
}
