using System.Threading.Channels;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Skep.Identity.Files;
using Skep.Identity.Keys;
using Skep.Identity.Tokens;
using Skep.Manager.Certificates;
using Skep.Node.Managers;

namespace Skep.Node.Tests.Locking;

/// <summary>What the key file holds at each point of a change of the log's data key.</summary>
public sealed class Changing_the_data_key : IDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    private readonly string _directory = Directory.CreateTempSubdirectory("skep-datakey-").FullName;
    private readonly byte[] _key = UnlockKey.Generate();
    private readonly byte[] _first;
    private readonly FakeTimeProvider _clock = new(DateTimeOffset.UtcNow);
    private readonly StateDirectory _state;
    private readonly NodeKeyFile _keys;
    private readonly Channel<(byte[] Key, TaskCompletionSource Done)> _asked = Channel.CreateUnbounded<(byte[], TaskCompletionSource)>();
    private readonly CancellationTokenSource _stop = new();
    private Task _running = Task.CompletedTask;

    public Changing_the_data_key()
    {
        _state = new(_directory);
        _keys = new NodeKeyFile(_state, _clock);
        ClusterBootstrap.Found(_state, _keys, _clock);
        _keys.WriteDataKeys(DataKeys.Generate());
        _first = _keys.Read().DataKeys.Current!;
    }

    [Fact]
    public async Task The_new_key_is_on_disk_before_the_log_uses_it_and_the_old_one_until_the_log_is_done()
    {
        Start();
        _keys.Rewrap(new KeyEncryptionKey(_key, 7));

        (byte[] next, TaskCompletionSource done) = await NextAsync();
        DataKeys between = OnDisk();
        Assert.Equal(_first, between.Current);
        Assert.Equal(next, between.Pending);

        done.SetResult();
        await StoppedAfterAsync(k => k.Pending is null);
        Assert.Equal(next, OnDisk().Current);
        Assert.False(OnDisk().NeedsRotation);
    }

    [Fact]
    public async Task A_start_goes_on_with_the_key_that_was_pending()
    {
        _keys.Rewrap(new KeyEncryptionKey(_key, 7));
        byte[] pending = _keys.ChangeDataKeys(static k => k.BeginChange()).Pending!;
        Start();
        (byte[] next, TaskCompletionSource done) = await NextAsync();
        Assert.Equal(pending, next);
        done.SetResult();
        await StoppedAfterAsync(k => k.Pending is null);
        Assert.Equal(pending, OnDisk().Current);
    }

    [Fact]
    public async Task A_lock_that_changes_meanwhile_has_the_key_changed_once_more()
    {
        Start();
        _keys.Rewrap(new KeyEncryptionKey(UnlockKey.Generate(), 7));
        (byte[] second, TaskCompletionSource done) = await NextAsync();
        _keys.Rewrap(new KeyEncryptionKey(_key, 8));
        done.SetResult();

        (byte[] third, done) = await NextAsync();
        Assert.NotEqual(second, third);
        Assert.Equal(second, OnDisk().Current);
        done.SetResult();
        await StoppedAfterAsync(k => k.Pending is null);
        Assert.Equal(third, OnDisk().Current);
    }

    [Fact]
    public async Task A_log_that_cannot_is_asked_again_with_the_same_key()
    {
        Start();
        _keys.Rewrap(new KeyEncryptionKey(_key, 7));
        (byte[] next, TaskCompletionSource done) = await NextAsync();
        done.SetException(new IOException("the disk is full"));
        Task<(byte[] Key, TaskCompletionSource Done)> again = NextAsync();
        await Poll.UntilAsync(() =>
        {
            _clock.Advance(TimeSpan.FromSeconds(10));
            return again.IsCompleted;
        });
        Assert.Equal(next, (await again).Key);
        Assert.Equal(_first, OnDisk().Current);
    }

    public void Dispose()
    {
        _stop.Cancel();
        _stop.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    private void Start()
    {
        var change = new DataKeyChange(
            _keys,
            async (next, ct) =>
            {
                var done = new TaskCompletionSource();
                _asked.Writer.TryWrite((next.ToArray(), done));
                await done.Task.WaitAsync(ct);
            },
            _clock,
            NullLogger<DataKeyChange>.Instance);
        _running = Task.Run(() => change.RunAsync(_stop.Token));
    }

    private Task<(byte[] Key, TaskCompletionSource Done)> NextAsync() => _asked.Reader.ReadAsync().AsTask().WaitAsync(Timeout);

    private async Task StoppedAfterAsync(Func<DataKeys, bool> done)
    {
        await Poll.UntilAsync(() => done(OnDisk()));
        await _stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => _running.WaitAsync(Timeout));
    }

    private DataKeys OnDisk() => new NodeKeyFile(_state, _clock, _key).Read().DataKeys;
}
