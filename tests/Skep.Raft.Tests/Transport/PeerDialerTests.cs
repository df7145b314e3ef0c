using System.Collections.Concurrent;
using Microsoft.Extensions.Time.Testing;
using Skep.Raft.Transport;

namespace Skep.Raft.Tests.Transport;

/// <summary>How a member is found that may be at several addresses.</summary>
public sealed class PeerDiallingTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    private readonly FakeTimeProvider _clock = new();
    private readonly ConcurrentDictionary<string, TaskCompletionSource<Stream>> _dialled = [];
    private readonly SemaphoreSlim _dials = new(0);
    private readonly PeerAddresses _addresses = new(
        new RaftMember(1, "own"), new KnownAddresses { Seen = [new(2, "silent"), new(2, "old")], Hints = ["hint"] });

    [Fact]
    public async Task The_next_address_is_tried_soon_where_one_is_silent_and_at_once_where_one_refuses()
    {
        Task<(Stream Stream, string Address)> found = FindAsync();
        await DialledAsync("silent");
        Assert.Single(_dialled);

        _clock.Advance(PeerDialer.HeadStart);
        (await DialledAsync("old")).SetException(new IOException("refused"));
        var stream = new MemoryStream();
        (await DialledAsync("hint")).SetResult(stream);
        Assert.Equal((stream, "hint"), await found.WaitAsync(Timeout, TestContext.Current.CancellationToken));
    }

    [Fact]
    public async Task A_stream_that_comes_after_another_is_closed()
    {
        Task<(Stream Stream, string Address)> found = FindAsync();
        TaskCompletionSource<Stream> late = await DialledAsync("silent");
        _clock.Advance(PeerDialer.HeadStart);
        (await DialledAsync("old")).SetResult(new MemoryStream());
        await found.WaitAsync(Timeout, TestContext.Current.CancellationToken);
        var unused = new Closing();
        late.SetResult(unused);
        await unused.Closed.Task.WaitAsync(Timeout, TestContext.Current.CancellationToken);
    }

    [Fact]
    public async Task Where_nobody_is_found_each_address_is_named_and_a_hint_that_was_anothers_rests()
    {
        Task<(Stream Stream, string Address)> found = FindAsync();
        (await DialledAsync("silent")).SetException(new IOException("unreachable"));
        (await DialledAsync("old")).SetException(new IOException("refused"));
        (await DialledAsync("hint")).SetException(new OtherMemberException("node three answers"));
        IOException why = await Assert.ThrowsAsync<IOException>(() => found.WaitAsync(Timeout, TestContext.Current.CancellationToken));
        Assert.Equal("silent: unreachable; old: refused; hint: node three answers", why.Message);
        Assert.Equal(["silent", "old"], _addresses.Of(2, 0));
    }

    [Fact]
    public async Task An_address_from_which_nothing_is_heard_is_given_up_and_named()
    {
        var addresses = new PeerAddresses(new RaftMember(1, "own"), new KnownAddresses { Seen = [new(2, "silent")] });
        Task<(Stream Stream, string Address)> found = PeerDialer.RunAsync(
            2,
            addresses,
            static (_, ct) => new TaskCompletionSource<Stream>().Task.WaitAsync(ct),
            _clock,
            TestContext.Current.CancellationToken);
        _clock.Advance(PeerDialer.Timeout);
        IOException why = await Assert.ThrowsAsync<IOException>(() => found.WaitAsync(Timeout, TestContext.Current.CancellationToken));
        Assert.Equal("silent: the peer was silent for 5 s", why.Message);
    }

    private Task<(Stream Stream, string Address)> FindAsync() =>
        PeerDialer.RunAsync(2, _addresses, DialAsync, _clock, TestContext.Current.CancellationToken);

    private Task<Stream> DialAsync(RaftMember member, CancellationToken ct)
    {
        Assert.Equal(2ul, member.Id);
        TaskCompletionSource<Stream> dial = _dialled[member.Address] = new(TaskCreationOptions.RunContinuationsAsynchronously);
        _dials.Release();
        return dial.Task;
    }

    private async Task<TaskCompletionSource<Stream>> DialledAsync(string address)
    {
        Assert.True(await _dials.WaitAsync(Timeout, TestContext.Current.CancellationToken));
        return _dialled[address];
    }

    private sealed class Closing : MemoryStream
    {
        public TaskCompletionSource Closed { get; } = new();

        protected override void Dispose(bool disposing)
        {
            Closed.TrySetResult();
            base.Dispose(disposing);
        }
    }
}
