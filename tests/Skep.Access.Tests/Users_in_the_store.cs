using Grpc.Core;
using Microsoft.Extensions.Logging.Abstractions;
using Skep.Access.Accounts;
using Skep.Access.Tests.Support;
using Skep.Store;
using Skep.V1;

namespace Skep.Access.Tests;

public sealed class Users_in_the_store : IDisposable
{
    private readonly ClusterStore _store = new(TimeProvider.System);
    private readonly Passwords _passwords = new(TimeProvider.System, NullLogger<Passwords>.Instance, iterations: 10);
    private readonly FakeStreams _streams = new();
    private readonly UserSync _sync;
    private readonly ClusterUsers _users;
    private readonly PeopleService _roles;

    public Users_in_the_store()
    {
        _sync = new(_store, _streams, TimeProvider.System, NullLogger<UserSync>.Instance);
        (_users, _roles) = (new(_passwords, _sync), new(_store, _sync));
    }

    public void Dispose()
    {
        _sync.Dispose();
        _passwords.Dispose();
        _store.Dispose();
    }

    [Fact]
    public async Task Of_the_console_get_no_SCRAM_credential_until_that_is_requested()
    {
        await _users.Put(new() { Name = "ann", Password = "password 1", IsNew = true, ForStreams = false }, CallOf.ControlSocket);
        await PutAsync("ann", "password 2", isNew: false);
        Assert.Empty(_streams.Find("ann")!.Proofs);

        await _users.Put(new() { Name = "ann", Password = "password 3", ForStreams = true }, CallOf.ControlSocket);
        await PutAsync("ann", "password 4", isNew: false);
        Assert.Equal("password 4", _streams.PasswordOf("ann"));
    }

    [Fact]
    public async Task Are_imported_from_streams_once_and_without_a_console_password()
    {
        await PutAsync("ann", "password 1");
        StoredAccount ann = Account("ann")!;
        _streams.Set("ann", "by Kafka's tools");
        Enumerable.Range(0, 450).ToList().ForEach(i => _streams.Set($"user{i}", "of 0.2.0"));
        Assert.Equal(451, _sync.Names().Count);

        await _sync.SyncAsync();
        ulong version = _store.Version;
        await _sync.SyncAsync();

        Assert.Equal(version, _store.Version);
        Assert.Equal(new StoredAccount { Person = new() { Name = "user449" } }, Account("user449"));
        Assert.Equal((ann, "by Kafka's tools", "of 0.2.0"), (Account("ann"), _streams.PasswordOf("ann"), _streams.PasswordOf("user449")));
    }

    [Theory]
    [InlineData("bob", true, "password 1", StatusCode.AlreadyExists)]
    [InlineData("BOB", true, "password 1", StatusCode.InvalidArgument)]
    [InlineData("BOB", false, "password 1", StatusCode.NotFound)]
    [InlineData("eve", false, "password 1", StatusCode.NotFound)]
    [InlineData("anonymous", true, "password 1", StatusCode.InvalidArgument)]
    [InlineData("a b", true, "password 1", StatusCode.InvalidArgument)]
    [InlineData("eve", true, "short", StatusCode.InvalidArgument)]
    public async Task Are_not_changed_by_an_invalid_request(string name, bool isNew, string password, StatusCode code)
    {
        _streams.Set("bob", "not imported");

        Assert.Equal(code, (await Assert.ThrowsAsync<RpcException>(() => PutAsync(name, password, isNew))).StatusCode);

        Assert.Equal(["bob"], _sync.Names());
        Assert.Equal((null, "not imported"), (Account("bob")?.Password, _streams.PasswordOf("bob")));
    }

    [Fact]
    public async Task Are_neither_changed_nor_imported_while_streams_may_be_stale()
    {
        _streams.Set("removed", "password 1");
        _streams.IsLeading = false;

        await Assert.ThrowsAsync<RpcException>(() => PutAsync("ann", "password 1"));
        await Assert.ThrowsAsync<RpcException>(() => GrantAsync("removed", "viewer"));

        Assert.Equal(0UL, _store.Version);
    }

    [Fact]
    public async Task Get_their_SCRAM_credential_from_the_next_leader_after_a_crash()
    {
        await InterruptedAsync(() => PutAsync("ann", "password 1"));

        using var next = new UserSync(_store, _streams, TimeProvider.System, NullLogger<UserSync>.Instance);
        await next.SyncAsync();

        Assert.Equal("password 1", _streams.PasswordOf("ann"));
        Assert.Equal(1, _store.Read(static view => view.Count<Docker.Swarmkit.V1.Resource>()));
    }

    [Fact]
    public async Task Do_not_come_back_after_an_interrupted_removal()
    {
        await PutAsync("ann", "password 1");
        await InterruptedAsync(() => RemoveAsync("ann"));
        Assert.Empty(_sync.Names());

        await _sync.SyncAsync();

        Assert.Empty(_sync.Names());
        Assert.Null(_streams.Find("ann"));
    }

    [Fact]
    public async Task Lose_their_account_immediately_if_they_are_removed_while_streams_is_unavailable()
    {
        await PutAsync("ann", "password 1");
        _streams.IsLeading = false;

        Assert.Contains("the change is saved", (await Assert.ThrowsAsync<RpcException>(() => RemoveAsync("ann"))).Status.Detail);

        Assert.Null(Account("ann"));
        _streams.IsLeading = true;
        await _sync.SyncAsync();
        Assert.Null(_streams.Find("ann"));
    }

    [Fact]
    public async Task Inherit_no_role_or_ACL_after_an_interrupted_removal()
    {
        await PutAsync("ann", "password 1");
        await GrantAsync("ann", "operator");
        _streams.Acls.Add("ann");
        await InterruptedAsync(() => RemoveAsync("ann"));

        await PutAsync("ann", "password 2");

        Assert.Equal((0, 0, "password 2"), (Account("ann")!.Person.Grants.Count, _streams.Acls.Count, _streams.PasswordOf("ann")));
    }

    [Fact]
    public async Task Keep_a_credential_that_was_set_after_an_interrupted_change()
    {
        await PutAsync("ann", "password 1");
        await InterruptedAsync(() => PutAsync("ann", "password 2", isNew: false));
        _streams.Set("ann", "password 3");

        await _sync.SyncAsync();

        Assert.Equal("password 3", _streams.PasswordOf("ann"));
    }

    [Fact]
    public async Task Stay_removed_if_a_released_leader_removes_them_after_an_interrupted_addition()
    {
        await InterruptedAsync(() => PutAsync("ann", "password 1"));
        await _store.UpdateAsync(static tx => StoredAccounts.Remove(tx, "ann"));

        await _sync.SyncAsync();

        Assert.Empty(_sync.Names());
    }

    [Fact]
    public async Task Stay_if_a_released_leader_creates_them_again_after_an_interrupted_removal()
    {
        await PutAsync("ann", "password 1");
        await InterruptedAsync(() => RemoveAsync("ann"));
        await _streams.RemoveAsync("ann");
        _streams.Set("ann", "password 2");
        await _store.UpdateAsync(static tx => StoredAccounts.Add(tx, "ann"));

        await _sync.SyncAsync();

        Assert.Equal("password 2", _streams.PasswordOf("ann"));
    }

    [Fact]
    public async Task Are_not_blocked_by_a_change_that_streams_rejects()
    {
        _streams.Fails = StatusCode.InvalidArgument;
        await Assert.ThrowsAsync<RpcException>(() => PutAsync("ann", "password 1"));

        await _sync.SyncAsync();
        await RemoveAsync("ann");

        Assert.Empty(_sync.Names());
    }

    [Fact]
    public async Task Keep_their_last_administrator_except_for_the_control_socket()
    {
        var ann = new CallOf(new("ann", IsUser: true));
        await PutAsync("ann", "password 1");
        await GrantAsync("ann", "administrator");

        RpcException demoted = await Assert.ThrowsAsync<RpcException>(
            () => _roles.SetRole(new() { Name = "ann", Grant = Grants.Parse("operator") }, ann));
        RpcException removed = await Assert.ThrowsAsync<RpcException>(() => _users.Remove(new() { Name = "ann" }, ann));

        Assert.All([demoted, removed], static e => Assert.Contains("ann is the last administrator", e.Status.Detail));
        await RemoveAsync("ann");
        Assert.Empty(_sync.Names());
    }

    private async Task InterruptedAsync(Func<Task> change)
    {
        _streams.Fails = StatusCode.Unavailable;
        Assert.Contains("the change is saved", (await Assert.ThrowsAsync<RpcException>(change)).Status.Detail);
        _streams.Fails = null;
    }

    private StoredAccount? Account(string name) => _store.Read(view => StoredAccounts.Find(view, name));

    private Task<PutUserResponse> PutAsync(string name, string password, bool isNew = true) =>
        _users.Put(new() { Name = name, Password = password, IsNew = isNew }, CallOf.ControlSocket);

    private Task<RemoveUserResponse> RemoveAsync(string name) => _users.Remove(new() { Name = name }, CallOf.ControlSocket);

    private Task<Person> GrantAsync(string name, string grant) =>
        _roles.SetRole(new() { Name = name, Grant = Grants.Parse(grant) }, CallOf.ControlSocket);
}
