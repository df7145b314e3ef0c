using System.Text;
using Skep.Coordination.Client.Tests.Infrastructure;
using Skep.Jute;

namespace Skep.Coordination.Client.Tests;

/// <summary>A fake gives all that a client gives.</summary>
public sealed class Code_tested_without_a_server
{
    [Fact]
    public async Task A_fake_serves_reads_watches_and_transactions()
    {
        var fake = new FakeClient { Nodes = { ["/config"] = "one"u8.ToArray() } };
        Task<string> told = FollowAsync(fake);
        fake.Nodes["/config"] = "two"u8.ToArray();
        fake.Watch.Offer(new WatchedEvent(WatchedEventType.DataChanged, "/config"));
        Assert.Equal("two", await told.Within("what is under test"));

        using Watched<NodeData> read = await ((ICoordinationClient)fake).GetDataAndWatchAsync("/config");
        Assert.Equal(WatchedEventType.DataChanged, (await read.Changed).Type);
        Assert.Equal(2, (await fake.MultiAsync(new Transaction().Create("/a").SetData("/config", default))).Count);
        MultiException refused = await Assert.ThrowsAsync<MultiException>(
            () => fake.MultiAsync(new Transaction().Create("/a").SetData("/b", default)));
        Assert.Equal((1, OpCode.SetData, "/b"), (refused.FailedIndex, refused.FailedOperation, refused.Path));
    }

    // What a user would test.
    private static async Task<string> FollowAsync(ICoordinationClient client)
    {
        await using WatchStream watch = await client.OpenWatchAsync("/config", WatchMode.Persistent);
        await foreach (WatchedEvent _ in watch)
        {
            return Encoding.UTF8.GetString((await client.GetDataAsync("/config")).Data.Span);
        }
        return "";
    }
}
