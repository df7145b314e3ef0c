using Skep.Coordination.Client.Requests;
using Skep.Coordination.Client.Session;
using Skep.Coordination.Client.Tests.Infrastructure;
using Skep.Jute;

namespace Skep.Coordination.Client.Tests;

public sealed class Connecting_without_a_server
{
    [Theory]
    [InlineData("a", "a:2181", "")]
    [InlineData("a:1,b:2/x/y", "a:1 b:2", "/x/y")]
    [InlineData(" a:1 , b , ", "a:1 b:2181", "")]
    [InlineData("a/", "a:2181", "")]
    [InlineData("a:1,b:2/team,one/x", "a:1 b:2", "/team,one/x")]
    [InlineData("[::1]:5,[::2],fe80::3", "[::1]:5 [::2]:2181 [fe80::3]:2181", "")]
    public void A_connect_string_names_servers_and_a_root(string text, string servers, string root)
    {
        var options = CoordinationClientOptions.Parse(text);
        Assert.Equal(servers, string.Join(' ', options.Servers));
        Assert.Equal(root, options.Chroot);
    }

    [Theory]
    [InlineData("")]
    [InlineData("/x")]
    [InlineData("a:0")]
    [InlineData("a:65536")]
    [InlineData("a:x")]
    [InlineData(":1")]
    [InlineData("a/x/")]
    [InlineData("a//x")]
    public void What_is_no_connect_string_is_refused(string text) =>
        Assert.Throws<FormatException>(() => CoordinationClientOptions.Parse(text));

    [Theory]
    [InlineData("a:1/x,b:2/x")]
    [InlineData("a:1/x,b:2")]
    [InlineData("a:1/x, b:2 ,c:3/x")]
    [InlineData("a/x/y,b/x/y")]
    [InlineData("a:1/,b:2/")]
    public void A_chroot_behind_each_server_is_refused_and_its_place_named(string text) => Assert.Equal(
        $"'{text}' has a server after the chroot; the chroot must come once, at the end: host:port,host:port/chroot",
        Assert.Throws<FormatException>(() => CoordinationClientOptions.Parse(text)).Message);

    [Theory]
    [InlineData("app")]
    [InlineData("/app/")]
    [InlineData("/app//x")]
    public async Task A_chroot_that_is_no_path_is_refused_before_anything_is_sent(string chroot) => Assert.Contains(
        $"the chroot '{chroot}'",
        (await Assert.ThrowsAsync<ArgumentException>(
            () => CoordinationClient.ConnectAsync(new CoordinationClientOptions { Servers = ["a"], Chroot = chroot }))).Message,
        StringComparison.Ordinal);

    [Fact]
    public async Task Memory_grows_with_the_received_bytes_and_not_with_the_announced_length()
    {
        byte[] announced = [0x7f, 0, 0, 0, .. new byte[100]];
        var frames = new FrameReader(new MemoryStream(announced), Array.MaxLength);
        long before = GC.GetAllocatedBytesForCurrentThread();
        await Assert.ThrowsAsync<EndOfStreamException>(() => frames.ReadAsync(CancellationToken.None).AsTask());
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 1, 2 * 1024 * 1024);

        byte[] longOne = new byte[5_000_000];
        new Random(3).NextBytes(longOne);
        frames = new FrameReader(new MemoryStream([0, 0x4c, 0x4b, 0x40, .. longOne, 0, 0, 0, 1, 9]), Array.MaxLength);
        int parts = 0;
        frames.PartCame = () => parts++;
        Assert.Equal(longOne, await frames.ReadAsync(CancellationToken.None));
        Assert.True(parts > 1);
        Assert.Equal([9], await frames.ReadAsync(CancellationToken.None));
    }

    [Fact]
    public async Task A_slow_reader_of_events_still_learns_of_an_expired_session()
    {
        var states = new StateFeed(renews: true);
        await using IAsyncEnumerator<ConnectionState> follower = states.Changes().GetAsyncEnumerator();
        Assert.True(await follower.MoveNextAsync());
        states.Set(ConnectionState.Expired);
        for (int i = 0; i < 20; i++)
        {
            states.Set(ConnectionState.Connected);
            states.Set(ConnectionState.Suspended);
        }
        states.Set(ConnectionState.Closed);
        var heard = new List<ConnectionState>();
        while (await follower.MoveNextAsync())
        {
            heard.Add(follower.Current);
        }
        Assert.Contains(ConnectionState.Expired, heard);
        Assert.Equal(ConnectionState.Closed, heard[^1]);
    }

    [Fact]
    public void Awaiting_a_response_allocates_only_the_response_and_one_wait()
    {
        var stream = new LateStream();
        var frames = new FrameReader(stream, Array.MaxLength);
        ReadAll(100);
        long before = GC.GetAllocatedBytesForCurrentThread();
        ReadAll(1_000);
        Assert.InRange((GC.GetAllocatedBytesForCurrentThread() - before) / 1_000, 1, 250);

        void ReadAll(int times)
        {
            for (int i = 0; i < times; i++)
            {
                Task<byte[]> reading = frames.ReadAsync(CancellationToken.None).AsTask();
                Assert.False(reading.IsCompleted);
                stream.Bring([0, 0, 0, 1, 9]);
                Assert.True(reading.IsCompletedSuccessfully);
            }
        }
    }

    [Fact]
    public void A_new_session_is_asked_for_where_a_restore_has_taken_back_what_the_last_one_saw()
    {
        var proof = new SessionProof(10_000);
        proof.Granted(new ConnectResponse(0, 10_000, 7, new byte[16], false));
        proof.Saw(0x7777);
        Assert.Equal((7, 0x7777), (proof.ToRequest(false).SessionId, proof.ToRequest(false).LastZxidSeen));
        proof.Forget();
        Assert.Equal((0, 0), (proof.ToRequest(false).SessionId, proof.ToRequest(false).LastZxidSeen));
        Assert.Equal((0x7777, false), (proof.LastZxid, proof.ToRequest(readOnlyAllowed: true).ReadOnly));

        proof.Granted(new ConnectResponse(0, 10_000, 8, new byte[16], false));
        proof.Saw(5);
        Assert.Equal((8, 5, 5), (proof.ToRequest(false).SessionId, proof.ToRequest(false).LastZxidSeen, proof.LastZxid));
    }

    [Fact]
    public async Task A_server_of_another_protocol_is_found_out_by_its_first_bytes()
    {
        var frames = new FrameReader(new MemoryStream("HTTP/1.1 400 Bad Request"u8.ToArray()), Array.MaxLength);
        JuteFormatException refused = await Assert.ThrowsAsync<JuteFormatException>(
            () => frames.ReadGreetingAsync(CancellationToken.None).AsTask());
        Assert.Contains("does not speak ZooKeeper's protocol", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void All_servers_have_their_turn_before_one_has_its_second()
    {
        var order = new ServerOrder(["a:1", "b:1", "c:1"], new Random(1));
        string[] first = [.. Enumerable.Range(0, 3).Select(_ => order.Next().Host)];
        Assert.Equal(["a", "b", "c"], first.Order());
        Assert.Equal(first, Enumerable.Range(0, 3).Select(_ => order.Next().Host));
    }

    [Fact]
    public void Delays_grow_to_a_bound_and_differ_by_their_jitter()
    {
        Assert.Equal(TimeSpan.Zero, Backoff.Delay(0, 1));
        Assert.Equal(25, Backoff.Delay(1, 0).TotalMilliseconds);
        Assert.Equal(50, Backoff.Delay(1, 1).TotalMilliseconds);
        Assert.Equal(200, Backoff.Delay(3, 1).TotalMilliseconds);
        Assert.Equal(1000, Backoff.Delay(int.MaxValue, 1).TotalMilliseconds);
    }

    [Theory]
    [InlineData(0, 0, "Wait", 10_001)]
    [InlineData(9_999, 9_999, "Wait", 2)]
    [InlineData(10_000, 10_000, "Ping", 10_001)]
    [InlineData(500, 19_000, "Wait", 1_001)]
    [InlineData(500, 20_000, "GiveUp", 0)]
    public void A_ping_is_due_after_a_third_of_the_timeout_and_the_connection_is_dropped_after_two(
        int sinceSentMs, int sinceAnswerMs, string step, int waitMs)
    {
        (KeepAlive.Step Step, TimeSpan Wait) next = KeepAlive.Next(
            TimeSpan.FromMilliseconds(sinceSentMs), TimeSpan.FromMilliseconds(sinceAnswerMs), TimeSpan.FromSeconds(30));
        Assert.Equal((step, waitMs), (next.Step.ToString(), (int)next.Wait.TotalMilliseconds));
    }

    [Fact]
    public void The_chroot_is_added_to_paths_and_removed_from_responses()
    {
        var root = new Chroot("/app");
        Assert.Equal("/app/x", root.Full("/x"));
        Assert.Equal("/app", root.Full("/"));
        Assert.Equal("/x", root.Short("/app/x"));
        Assert.Equal("/", root.Short("/app"));
        Assert.Equal("/apple", root.Short("/apple"));
    }
}
