using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Specs.Labels;
using Swarmctl.Tests.Support;

namespace Swarmctl.Tests.Services;

public sealed class Host_options_of_a_service : IAsyncLifetime
{
    private readonly FakeManager _manager = new();

    public async ValueTask InitializeAsync() => await _manager.StartAsync();

    public ValueTask DisposeAsync() => _manager.DisposeAsync();

    [Fact]
    public async Task Take_a_seccomp_profile_from_a_file()
    {
        string file = _manager.Socket + ".json";
        await File.WriteAllTextAsync(file, "{\"a\": 1,\n\"b\": 2}\n", TestContext.Current.CancellationToken);

        CommandResult result = await _manager.RunAsync("service", "create", "--name", "web", "--security-opt", $"seccomp={file}", "nginx");

        Assert.Equal(0, result.ExitCode);
        ServiceSpec sent = Assert.IsType<CreateServiceRequest>(Assert.Single(_manager.Control.Changes)).Spec;
        Assert.Equal("{\"a\": 1,\n\"b\": 2}", sent.Task.Container.Privileges.Seccomp.Profile.ToStringUtf8());
    }

    [Fact]
    public async Task Are_not_sent_to_a_manager_that_would_ignore_them()
    {
        _manager.Control.AddNodes().Nodes[0].Role = NodeRole.Manager;

        CommandResult result = await _manager.RunAsync("service", "create", "--name", "web", "--privileged", "nginx");

        Assert.Contains("label skep.privileged needs Skep 0.3 or later on all managers", result.Errors, StringComparison.Ordinal);
        Assert.Empty(_manager.Control.Changes);
    }

    [Fact]
    public async Task Are_shown_by_inspect_and_ls()
    {
        _manager.Control.AddService(1, "7", "");
        Service service = _manager.Control.Services[0];
        service.SpecVersion = LabelLevel.Record(1, SkepLabels.Level);
        service.Spec.Annotations.Labels.Add(new Dictionary<string, string>
        {
            ["skep.privileged"] = "true",
            ["skep.devices"] = "/dev/a,/dev/b:/dev/c",
            ["skep.security-opt"] = "apparmor=web",
            ["skep.ports"] = "[::1]:53:53/udp,127.0.0.1::80",
        });

        Assert.Matches(
            @"(?s)Privileged +: true\n +Devices +: /dev/a, /dev/b:/dev/c\n +Security Options +: apparmor=web\n.*Address += ::1\n",
            (await _manager.RunAsync("service", "inspect", "redis")).Succeeds().Output);
        Assert.Contains(
            "[::1]:53->53/udp (host mode), 127.0.0.1:(per task)->80/tcp (host mode)",
            (await _manager.RunAsync("service", "ls")).Succeeds().Output,
            StringComparison.Ordinal);
    }
}
