using System.Text;
using Docker.Swarmkit.V1;
using Grpc.Core;
using Microsoft.Extensions.Time.Testing;
using Skep.Manager.Dispatch.Assignments;
using Skep.Manager.Registries;
using Skep.Store;

namespace Skep.Manager.Tests.Registries;

public sealed class Logins_of_the_cluster : IDisposable
{
    private readonly FakeTimeProvider _time = new();
    private readonly ClusterStore _store;
    private readonly RegistryLoginsService _logins;

    public Logins_of_the_cluster()
    {
        _store = new(_time);
        _logins = new(_store, _time);
    }

    public void Dispose() => _store.Dispose();

    [Theory]
    [InlineData("registry.example", "registry.example/app:1", "registry.example")]
    [InlineData("https://Registry.Example:5000/v2/", "REGISTRY.example:5000/app", "registry.example:5000")]
    [InlineData("https://index.docker.io/v1/", "team/app", "https://index.docker.io/v1/")]
    public async Task Go_to_the_node_of_a_task_from_that_registry_and_not_into_the_store(string registry, string image, string server)
    {
        await PutAsync(registry);

        Assert.Equal($$"""{"username":"ci","password":"secret","serveraddress":"{{server}}"}""", await LoginOfTaskAsync(image));
        Assert.Null(_store.Read(static view => view.Get<SwarmTask>("t1"))!.Spec.Container.PullOptions);
    }

    [Theory]
    [InlineData("registry.example:5000/app")]
    [InlineData("registry.example.other.example/app")]
    [InlineData("other.example/registry.example/app")]
    [InlineData("app")]
    public async Task Are_not_sent_for_another_registry(string image)
    {
        await PutAsync("registry.example");

        Assert.Equal("", await LoginOfTaskAsync(image));
    }

    [Fact]
    public async Task Do_not_replace_the_login_of_a_service()
    {
        await PutAsync("registry.example");

        Assert.Equal("own", await LoginOfTaskAsync("registry.example/app", static t => t.Spec.Container.PullOptions = new()
        {
            RegistryAuth = Convert.ToBase64String("own"u8),
        }));
    }

    [Fact]
    public async Task Are_not_sent_with_a_task_that_has_ended()
    {
        await PutAsync("registry.example");

        Assert.Equal("", await LoginOfTaskAsync("registry.example/app", static t => t.Status.State = TaskState.Failed));
    }

    [Fact]
    public async Task Are_listed_without_passwords_until_they_are_removed()
    {
        await PutAsync("b.example");
        await PutAsync("a.example");
        await PutAsync("a.example", user: "next");
        Assert.Equal(
            [("a.example", "next", ""), ("b.example", "ci", "")],
            (await _logins.List(new(), null!)).Logins.Select(static l => (l.Registry, l.Username, l.Password)));

        await _logins.Remove(new() { Registry = "A.example" }, null!);

        Assert.Equal("", await LoginOfTaskAsync("a.example/app"));
        RpcException again = await Assert.ThrowsAsync<RpcException>(() => _logins.Remove(new() { Registry = "a.example" }, null!));
        Assert.Equal(StatusCode.NotFound, again.StatusCode);
    }

    [Theory]
    [InlineData("", "ci", 1, "invalid registry")]
    [InlineData("registry", "ci", 1, "invalid registry")]
    [InlineData("registry.example/team", "ci", 1, "invalid registry")]
    [InlineData("registry.example:99999", "ci", 1, "invalid registry")]
    [InlineData("skep.internal", "ci", 1, "invalid registry")]
    [InlineData("registry.example", "c:i", 1, "invalid username")]
    [InlineData("registry.example", "ci", 0, "the password has 0")]
    [InlineData("registry.example", "ci", RegistryLoginsService.MaxPasswordLength + 1, "the password has 16385")]
    public async Task Are_refused_with_a_reason(string registry, string user, int passwordLength, string reason)
    {
        RpcException e = await Assert.ThrowsAsync<RpcException>(() => PutAsync(registry, user, new('x', passwordLength)));

        Assert.StartsWith(reason, e.Status.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Are_limited_in_number_and_can_still_be_changed_at_the_limit()
    {
        for (int i = 0; i < RegistryLoginsService.MaxLogins; i++)
        {
            await PutAsync($"r{i}.example");
        }

        await PutAsync("r0.example", user: "next");

        RpcException e = await Assert.ThrowsAsync<RpcException>(() => PutAsync("more.example"));
        Assert.Contains("the limit", e.Status.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Cause_no_request_to_a_registry_without_one() =>
        Assert.Null(await new RegistryPin(_store, _time).PinAsync("localhost:1/app", TestContext.Current.CancellationToken));

    private async Task PutAsync(string registry, string user = "ci", string password = "secret") =>
        await _logins.Put(new() { Registry = registry, Username = user, Password = password }, null!);

    private async Task<string> LoginOfTaskAsync(string image, Action<SwarmTask>? change = null)
    {
        var task = new SwarmTask
        {
            Id = "t1",
            NodeId = "n1",
            Spec = new() { Container = new() { Image = image } },
            Status = new() { State = TaskState.Assigned },
        };
        change?.Invoke(task);
        await _store.UpdateAsync(tx => tx.Create(task));
        var assignments = new AssignmentSet("n1");
        SwarmTask sent = _store.Read(view =>
        {
            assignments.Resync(view);
            return assignments.Take(AssignmentsMessage.Types.Type.Complete).Changes.Single().Assignment.Task;
        });
        string header = sent.Spec.Container.PullOptions?.RegistryAuth ?? "";
        return Encoding.UTF8.GetString(Convert.FromBase64String(header.Replace('-', '+').Replace('_', '/')));
    }
}
