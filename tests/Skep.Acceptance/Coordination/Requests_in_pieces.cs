using Skep.Coordination.Client;
using Skep.Jute;

namespace Skep.Acceptance.Coordination;

/// <summary>
/// Requests that come in two reads. A client that only pinged is read from in small pieces at first, so that some end inside of
/// a request.
/// </summary>
public sealed class Requests_in_pieces
{
    private const int Ping = -2;
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task Are_served_wherever_they_are_split()
    {
        await using SkepServers servers = await SkepServers.StartAsync(1);
        using var timeout = new CancellationTokenSource(Timeout);
        await using CoordinationClient other = await CoordinationClient.ConnectAsync(servers.Connect, timeout.Token);
        using RawClient client = await RawClient.ConnectAsync(servers.Connect, timeout.Token);
        byte[] ping = JuteFrame.Make(static output => JuteFrame.Put(output, new RequestHeader(Ping, (int)OpCode.Ping)));
        int xid = 0;
        for (int length = 40; length < 60; length++)
        {
            byte[] request = RawClient.Get(++xid, "/" + new string('a', length));
            foreach (int cut in (int[])[0, 1, 4, 12, 63, 64, 65, request.Length - 1])
            {
                await client.SendAsync(ping, timeout.Token);
                Assert.Equal(Ping, await client.ReadAsync(timeout.Token));

                int first = Math.Min(cut, request.Length);
                await client.SendAsync(request.AsMemory(0, first), timeout.Token);

                // The response comes after all earlier requests have been read.
                await other.SyncAsync("/");
                await client.SendAsync(new ReadOnlyMemory<byte>([.. request.AsSpan(first), .. request]), timeout.Token);
                Assert.Equal((xid, xid), (await client.ReadAsync(timeout.Token), await client.ReadAsync(timeout.Token)));
            }
        }
    }
}
