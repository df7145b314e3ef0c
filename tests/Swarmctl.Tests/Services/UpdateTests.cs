using Docker.Swarmkit.V1;
using Swarmctl.Tests.Support;

namespace Swarmctl.Tests.Services;

/// <summary><c>service update</c> changes what its flags name and nothing else.</summary>
public sealed class UpdateTests : IAsyncLifetime
{
    private readonly FakeManager _manager = new();
    private Service _service = new();

    public async ValueTask InitializeAsync()
    {
        await _manager.StartAsync();
        _service = _manager.Control.AddService(3, "3.0.5", "");
        _service.Spec.Task.LogDriver = new() { Name = "json-file", Options = { ["max-size"] = "1m" } };
        _service.Spec.Annotations.Labels["team"] = "blue";
    }

    public ValueTask DisposeAsync() => _manager.DisposeAsync();

    [Fact]
    public async Task Without_a_flag_there_is_nothing_to_do()
    {
        (await RunAsync("")).Fails("no changes detected");
        Assert.Empty(_manager.Control.Changes);
    }

    [Fact]
    public async Task A_restart_changes_nothing_but_the_counter_that_replaces_the_tasks()
    {
        ServiceSpec expected = _service.Spec.Clone();
        expected.Task.ForceUpdate++;

        (await _manager.RunAsync("service", "restart", _service.Id)).Succeeds();

        Assert.Equal(expected, Assert.IsType<UpdateServiceRequest>(Assert.Single(_manager.Control.Changes)).Spec);
    }

    [Fact]
    public async Task A_value_equal_to_the_current_one_is_no_change() => (await RunAsync("--replicas 3")).Fails("no changes detected");

    [Fact]
    public async Task Settings_without_a_flag_stay_unchanged()
    {
        ServiceSpec expected = _service.Spec.Clone();
        expected.Task.Container.Image = "redis:3.0.6";
        Assert.Equal(expected, await SentAsync("--image redis:3.0.6"));
    }

    [Fact]
    public async Task Lists_are_replaced_and_mounts_added()
    {
        _service.Spec.Task.Container.Env.Add("OLD=1");
        _service.Spec.Task.Container.Mounts.Add(
            [new Mount { Target = "/a", Source = "/old" }, new Mount { Target = "/b", Source = "/kept" }]);
        Assert.Equal(0, (await RunAsync("--env NEW=1 --bind /new:/a")).ExitCode);
        ContainerSpec sent = Assert.IsType<UpdateServiceRequest>(_manager.Control.Changes[^1]).Spec.Task.Container;
        Assert.Equal(["NEW=1"], sent.Env);
        Assert.Equal(["/kept", "/new"], sent.Mounts.Select(m => m.Source));
    }

    [Fact]
    public async Task A_version_that_somebody_else_changed_is_read_again_for_up_to_ten_attempts()
    {
        _manager.Control.AnswerStale(9);
        (await RunAsync("--replicas 4")).Succeeds();
        Assert.Equal(10, _manager.Control.Changes.Count);

        _manager.Control.AnswerStale(10);
        (await RunAsync("--replicas 5")).Fails("rpc error: code = Unknown desc = update out of sequence");
        Assert.Equal(20, _manager.Control.Changes.Count);
    }

    [Fact]
    public async Task An_update_that_the_lost_leader_did_not_make_is_sent_again()
    {
        _manager.Control.LoseAnswer();
        (await RunAsync("--replicas 4")).Succeeds();
        Assert.Equal(2, _manager.Control.Changes.Count);
        Assert.Equal(_manager.Control.Changes[0], _manager.Control.Changes[1]);
    }

    [Fact]
    public async Task An_update_that_the_lost_leader_had_made_is_not_made_twice()
    {
        _manager.Control.OnLostAnswer = () => Made(s => s.Replicated.Replicas = 4);
        _manager.Control.LoseAnswer();
        (await RunAsync("--replicas 4")).Succeeds();
        Assert.Single(_manager.Control.Changes);
    }

    [Fact]
    public async Task An_update_with_an_unknown_outcome_fails_with_the_managers_message()
    {
        _manager.Control.OnLostAnswer = () => Made(s => s.Replicated.Replicas = 9);
        _manager.Control.LoseAnswer();
        (await RunAsync("--replicas 4")).Fails("it is not known whether the command was committed");

        // A second rollback would undo the first.
        _manager.Control.OnLostAnswer = () => Made(_ => { });
        _manager.Control.LoseAnswer();
        (await RunAsync("--rollback")).Fails("it is not known whether the command was committed");
        Assert.Equal(2, _manager.Control.Changes.Count);
    }

    private void Made(Action<ServiceSpec> change)
    {
        _service.Meta = new() { Version = new() { Index = (_service.Meta?.Version?.Index ?? 0) + 1 } };
        _service.Spec = _service.Spec.Clone();
        change(_service.Spec);
    }

    [Fact]
    public async Task Force_starts_tasks_again_without_a_change() => Assert.Equal(1UL, (await SentAsync("--force")).Task.ForceUpdate);

    [Fact]
    public async Task A_rollback_asks_for_the_spec_before()
    {
        (await RunAsync("--rollback")).Succeeds();
        Assert.Equal(
            UpdateServiceRequest.Types.Rollback.Previous, Assert.IsType<UpdateServiceRequest>(_manager.Control.Changes[^1]).Rollback);
    }

    [Fact]
    public async Task Capabilities_and_secrets_can_be_added_and_removed()
    {
        _manager.Control.Secrets.Add(new Secret { Id = "s1", Spec = new() { Annotations = new() { Name = "new" } } });
        ContainerSpec container = _service.Spec.Task.Container;
        container.CapabilityAdd.Add("CAP_KILL");
        container.Secrets.Add(new SecretReference { SecretId = "s0", SecretName = "old" });
        ContainerSpec sent =
            (await SentAsync("--add-capability net_admin --rm-capability kill,chown --add-secret new --rm-secret old")).Task.Container;
        Assert.Equal(["CAP_NET_ADMIN"], sent.CapabilityAdd);
        Assert.Equal(["CAP_CHOWN"], sent.CapabilityDrop);
        Assert.Equal(["new"], sent.Secrets.Select(r => r.SecretName));
    }

    [Fact]
    public async Task A_global_service_refuses_replicas()
    {
        _service.Spec.Global = new();
        (await RunAsync("--replicas 4")).Fails("--replicas can only be specified in --mode replicated");
    }

    [Theory]
    [InlineData("skep.workdir", "private")]
    [InlineData("skep.ingress", "local")]
    public async Task A_new_list_of_labels_keeps_the_labels_that_managers_keep(string label, string value)
    {
        _service.Spec.Annotations.Labels[label] = value;
        (await RunAsync("--label team=blue")).Fails("no changes detected");
    }

    private async Task<ServiceSpec> SentAsync(string flags)
    {
        (await RunAsync(flags)).Succeeds();
        return Assert.IsType<UpdateServiceRequest>(_manager.Control.Changes[^1]).Spec;
    }

    private Task<CommandResult> RunAsync(string flags) =>
        _manager.RunAsync(["service", "update", "redis", .. flags.Split(' ', StringSplitOptions.RemoveEmptyEntries)]);
}
