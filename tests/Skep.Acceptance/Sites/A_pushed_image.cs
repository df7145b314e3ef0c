using Skep.Acceptance.Networks;

namespace Skep.Acceptance.Sites;

[Collection(SiteLan.Name)]
public sealed class A_pushed_image(SiteLan fixture)
{
    [Fact]
    public async Task Sends_only_the_changed_layer_and_reaches_a_new_node_after_the_loss_of_a_manager()
    {
        LanCluster c = await fixture.ShopAsync();
        await BuildAndPushAsync(c, "late", "first");
        Assert.Matches(@"Layer 1/2 \w+: (?!pushed).*\nLayer 2/2 \w+: pushed", await BuildAndPushAsync(c, "late", "second"));
        LanNode joined = await c.JoinAsync(await c.AddMachineAsync("node-4"));

        Daemon killed = await c.Skep.KillLeaderAsync();
        await c.Skep.WrittenAsync(() => CreateAsync(c, "late", joined));

        await c.Skep.RunsAsync("late", 1);
        Assert.Equal("second", await c.Skep.OkAsync("exec", "late.1", "cat", "/content"));
        await c.Skep.ReturnAsync(killed, 3);
        await c.RemoveAsync("late");
        await c.RemoveAsync(joined);
    }

    [Fact]
    public async Task Does_not_start_from_a_corrupt_layer_and_is_repaired_by_another_push()
    {
        LanCluster c = await fixture.ShopAsync();
        await BuildAndPushAsync(c, "corrupt", "sound");
        string layer = (await fixture.AsUserAsync("/", "docker", "inspect", "-f", "{{index .RootFS.Layers 1}}", "corrupt")).Ok.Trim();
        string[] copies = [.. c.Nodes.Select(n => Path.Combine(n.Daemon.StateDirectory, "images", layer["sha256:".Length..] + ".zst"))];
        await Wait.Until("all managers have the layer", () => copies.All(File.Exists));
        foreach (string copy in copies)
        {
            byte[] bytes = await File.ReadAllBytesAsync(copy, TestContext.Current.CancellationToken);
            bytes[bytes.Length / 2] ^= 0xff;
            await File.WriteAllBytesAsync(copy, bytes, TestContext.Current.CancellationToken);
        }

        await CreateAsync(c, "corrupt", c[1]);

        await c.UntilLogsAsync(c[1], $"blob {layer} is corrupt");
        await c.UntilAsync("a metric counts the blob", async () => await c[1].MetricAsync("skep_images_corrupt_blobs") > 0);
        await c.UntilPrintsAsync("corrupt:latest.*push", "cluster", "status");
        Assert.Empty(await c.Skep.RunningAsync("corrupt"));

        _ = (await fixture.AsUserAsync("/", Programs.Swarmctl, "image", "push", "corrupt")).Ok;
        await c.Skep.RunsAsync("corrupt", 1);
        Assert.Equal("sound", await c.Skep.OkAsync("exec", "corrupt.1", "cat", "/content"));
        await c.RemoveAsync("corrupt");
    }

    private static Task CreateAsync(LanCluster c, string name, LanNode node) =>
        c.Skep.OkAsync("service", "create", "--name", name, "--image", name, "--stop-signal", "SIGKILL", node.Only);

    private async Task<string> BuildAndPushAsync(LanCluster c, string name, string content)
    {
        string source = Directory.CreateDirectory(Path.Combine(c.Skep.Directory, name)).FullName;
        await File.WriteAllTextAsync(Path.Combine(source, "content"), content);
        await File.WriteAllTextAsync(Path.Combine(source, "Dockerfile"), "FROM busybox\nCOPY content /\nCMD [\"sleep\", \"1000\"]\n");
        _ = (await fixture.AsUserAsync(source, "docker", "build", "--tag", name, ".")).Ok;
        return (await fixture.AsUserAsync(source, Programs.Swarmctl, "image", "push", name)).Ok;
    }
}
