using Grpc.Core;
using Skep.Access.Admission;
using Skep.Access.Auditing;
using Skep.Access.Tests.Support;
using Skep.Api;
using Skep.Store;
using Skep.V1;

namespace Skep.Access.Tests;

public sealed class A_full_disk : IProposer, IDisposable
{
    private readonly KeptLog _log = new();
    private readonly ClusterStore _store;
    private readonly AuditService _audit;
    private bool _isFull;
    private ulong _index;

    public A_full_disk()
    {
        _store = new(TimeProvider.System, this);
        _audit = new(_store, TimeProvider.System, _log.For<AuditService>());
    }

    public void Dispose() => _store.Dispose();

    [Fact]
    public async Task Does_not_prevent_a_backup_although_backups_are_audited()
    {
        var interceptor = new CallInterceptor(_store, _audit, TimeProvider.System);
        var call = new CallOf(Principal.ControlSocket) { Path = "/skep.v1.Managers/Backup" };
        int backups = 0;
        Task BackUpAsync() => interceptor.ServerStreamingServerHandler(
            new BackupRequest(), (IServerStreamWriter<BackupPiece>)null!, call, (_, _, _) => Task.FromResult(++backups));
        await _audit.RecordAsync(new() { Method = "Logins/LogIn" });

        await BackUpAsync();
        _isFull = true;
        await BackUpAsync();

        Assert.Equal(2, backups);
        Assert.Equal(["Managers/Backup", "Logins/LogIn"], (await _audit.List(new(), call)).Entries.Select(static e => e.Method));
    }

    [Fact]
    public async Task Leaves_the_error_of_an_audited_call_to_the_caller_and_the_log()
    {
        var failure = new RpcException(new(StatusCode.Aborted, "the change was refused"));
        Task FailAsync()
        {
            _isFull = true;
            return Task.FromException(failure);
        }

        RpcException thrown = await Assert.ThrowsAsync<RpcException>(() => _audit.Audited.RunAsync(new(), FailAsync));

        Assert.Same(failure, thrown);
        Assert.Equal(["The audit log could not store 'entry 1 failed: the change was refused': the disk is full"], _log.Of(2909));
    }

    ValueTask<ulong> IProposer.BeginAsync() => _isFull ? throw new StoreException(StoreErrorKind.Full, "the disk is full") : new(1UL);

    Task<ulong> IProposer.ProposeAsync(byte[][] transactions, ulong term)
    {
        Array.ForEach(transactions, entry => _store.Apply(++_index, entry));
        return Task.FromResult(_index);
    }
}
