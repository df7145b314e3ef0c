using Skep.Acceptance.Networks;

namespace Skep.Acceptance.Volumes;

/// <summary>Each machine has a directory of its own at one path, and a kernel's boot ID of its own, as real machines do.</summary>
public sealed class One_path_on_two_machines : IAsyncDisposable
{
    // The temporary directory is a system path.
    private readonly string _parent = $"/srv/skep-test-{Guid.NewGuid():N}";

    private string Source => $"{_parent}/own/data";

    public async ValueTask DisposeAsync() => _ = (await Shell.RunAsync("rm", ["-rf", _parent])).Ok;

    [Fact]
    public async Task A_new_service_waits_for_a_choice_whether_the_other_node_with_data_is_up_or_down()
    {
        await using LanCluster c = await LanCluster.StartAsync(2);
        await Task.WhenAll(c.Nodes.Select(SeparateAsync));
        await c.Skep.ReadyAsync(2);
        await Task.WhenAll(CreateAsync(c, "photos", c[1].Only), CreateAsync(c, "uploads", c[2].Only));
        await c.UntilPrintsAsync("^photos\n$", "exec", "photos.1", "cat", "/data/log");
        await c.UntilPrintsAsync("^uploads\n$", "exec", "uploads.1", "cat", "/data/log");
        await c.RemoveAsync("uploads");

        await CreateAsync(c, "early");
        await c.UntilPrintsAsync($"several nodes have data in {Source}", "service", "why", "early");
        await c.RemoveAsync("early");

        await c[2].Daemon.KillAsync();
        await c.UntilPrintsAsync("node-2.*DOWN", "node", "ls");
        await CreateAsync(c, "late");
        await c.UntilPrintsAsync($"several nodes have data in {Source}", "cluster", "status");

        c[2].Daemon.Start();
        await c.Skep.ReadyAsync(2);
        await c.Skep.OkAsync("service", "update", "late", "--label-add", $"skep.bind-node={c[2].Id}");
        await c.UntilPrintsAsync("^uploads\nlate\n$", "exec", "late.1", "cat", "/data/log");
        Assert.Equal("photos\n", await c.Skep.OkAsync("exec", "photos.1", "cat", "/data/log"));
    }

    private async Task SeparateAsync(LanNode node)
    {
        string own = $"{_parent}/{node.Name}";
        await node.Daemon.DisposeAsync();
        await node.Machine.RunAsync($"""
            mkdir -p {own}/data {_parent}/own
            mount --bind {own} {_parent}/own
            echo {Guid.NewGuid()} >{own}/boot
            mount --bind {own}/boot /proc/sys/kernel/random/boot_id
            """);
        node.Daemon.Start();
    }

    private Task<string> CreateAsync(LanCluster c, string name, params string[] flags) => c.Skep.OkAsync(
    [
        "service", "create", "--name", name, "--image", "busybox", "--mount", $"type=bind,source={Source},target=/data",
        "--command", "/bin/sh", "--args", $"-c,echo {name} >>/data/log; trap exit TERM; while true; do sleep 0.1; done", .. flags,
    ]);
}
