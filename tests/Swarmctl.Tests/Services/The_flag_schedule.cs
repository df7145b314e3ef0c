using Docker.Swarmkit.V1;
using Swarmctl.Tests.Support;

namespace Swarmctl.Tests.Services;

public sealed class The_flag_schedule : IAsyncLifetime
{
    private readonly FakeManager _manager = new();

    public async ValueTask InitializeAsync() => await _manager.StartAsync();

    public ValueTask DisposeAsync() => _manager.DisposeAsync();

    [Theory]
    [InlineData("--replicas=2", ServiceSpec.ModeOneofCase.ReplicatedJob)]
    [InlineData("--mode=global-job", ServiceSpec.ModeOneofCase.GlobalJob)]
    public async Task Implies_a_replicated_job_unless_a_mode_is_given(string flag, ServiceSpec.ModeOneofCase mode)
    {
        await _manager.RunAsync("service", "create", "--name", "report", "--schedule", "@daily", flag, "nginx");

        ServiceSpec sent = Assert.IsType<CreateServiceRequest>(Assert.Single(_manager.Control.Changes)).Spec;
        Assert.Equal((mode, "@daily"), (sent.ModeCase, sent.Annotations.Labels["skep.schedule"]));
    }

    [Theory]
    [InlineData("", "--schedule is empty")]
    [InlineData("0 0 30 2 *", "never fires")]
    [InlineData("0 3,15 * * *", "needs Skep 0.3 or later on all managers")]
    public async Task Is_not_sent_if_it_is_invalid_or_a_manager_would_ignore_it(string schedule, string error)
    {
        _manager.Control.AddNodes().Nodes[0].Role = NodeRole.Manager;

        CommandResult result = await _manager.RunAsync("service", "create", "--name", "report", "--schedule", schedule, "nginx");

        Assert.Contains(error, result.Errors, StringComparison.Ordinal);
        Assert.Empty(_manager.Control.Changes);
    }
}
