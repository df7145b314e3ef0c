using Grpc.Core;
using Microsoft.Extensions.Logging.Abstractions;
using Skep.Access.Admission;
using Skep.Access.Auditing;
using Skep.Access.Tests.Support;
using Skep.Api;
using Skep.Store;
using Skep.V1;

namespace Skep.Access.Tests;

public sealed class A_full_disk : IProposer, IDisposable
{
    private readonly ClusterStore _store;
    private readonly AuditService _audit;
    private bool _isFull;
    private ulong _index;

    public A_full_disk()
    {
        _store = new(TimeProvider.System, this);
        _audit = new(_store, TimeProvider.System, NullLogger<AuditService>.Instance);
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

    ValueTask<ulong> IProposer.BeginAsync() => _isFull ? throw new StoreException(StoreErrorKind.Full, "the disk is full") : new(1UL);

    Task<ulong> IProposer.ProposeAsync(byte[][] transactions, ulong term)
    {
        Array.ForEach(transactions, entry => _store.Apply(++_index, entry));
        return Task.FromResult(_index);
    }
}
