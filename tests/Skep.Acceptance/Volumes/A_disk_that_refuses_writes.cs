using Skep.Acceptance.Networks;
using Skep.Acceptance.Stacks;

namespace Skep.Acceptance.Volumes;

[Needs("e2fsprogs")]
public sealed class A_disk_that_refuses_writes
{
    private const string Compose = """
        services:
          uploads:
            image: busybox
            command: [sh, -c, "echo started >>/data/log; trap 'echo stopped >>/data/log; exit' TERM; sleep 1000 & wait"]
            volumes: ["${FILES}:/data"]
            stop_grace_period: 1s
            deploy: { update_config: { monitor: 1s } }
        """;

    [Fact]
    public async Task After_an_error_is_reported_and_keeps_the_next_task_waiting_until_it_is_mounted_again()
    {
        await using LanCluster c = await LanCluster.StartAsync(1);
        using var project = new Project(c, "shop", Compose);
        string files = project.PathOf("files");
        await DeployOnNewDiskAsync(c, project);

        await CauseErrorAsync(c, project);

        await c.UntilPrintsAsync($"the file system of {files} has failed .it refuses writes", "cluster", "status");
        _ = (await project.StackAsync(c[1], "stop", "shop")).Ok;
        _ = (await project.StackAsync(c[1], "start", "shop", "--detach")).Ok;
        await c.UntilPrintsAsync($"waiting for .* the file system of {files} has failed", "cluster", "status");
        await c[1].Machine.RunAsync($"umount {files} && {MountCommand(project)}");
        await c.UntilPrintsAsync("^current\n(started\n)+$", "exec", "shop_uploads.1", "cat", "/data/log");
    }

    [Fact]
    public async Task Is_reported_for_a_volume_too()
    {
        await using LanCluster c = await LanCluster.StartAsync(1);
        string compose = Compose.Replace("${FILES}:/data", "data:/data", StringComparison.Ordinal)
            + "\nvolumes: { data: { driver_opts: { type: ext4, device: '${DEVICE}' } } }";
        using var project = new Project(c, "shop", compose);
        await DeployOnNewDiskAsync(c, project);

        await CauseErrorAsync(c, project);

        await c.UntilPrintsAsync("mount /data: the file system of .*shop_data.* has failed", "cluster", "status");
    }

    [Fact]
    public async Task While_it_is_frozen_lets_no_task_start_beside_a_container_that_cannot_exit()
    {
        await using LanCluster c = await LanCluster.StartAsync(1);
        using var project = new Project(c, "shop", Compose);
        string files = project.PathOf("files");
        await DeployOnNewDiskAsync(c, project);

        await c[1].Machine.RunAsync($"fsfreeze --freeze {files}");
        try
        {
            await c.Skep.OkAsync("service", "update", "shop_uploads", "--force", "--detach");

            await c.UntilPrintsAsync("still stopping.*the engine cannot stop its container", "service", "why", "shop_uploads");
        }
        finally
        {
            await c[1].Machine.RunAsync($"fsfreeze --unfreeze {files}");
        }
        await c.UntilPrintsAsync("^current\nstarted\n(stopped\n)?started\n$", "exec", "shop_uploads.1", "cat", "/data/log");
    }

    private static string MountCommand(Project project) =>
        $"mount -o loop,errors=remount-ro {project.PathOf("disk")} {project.PathOf("files")}";

    private static async Task DeployOnNewDiskAsync(LanCluster c, Project project)
    {
        string files = Directory.CreateDirectory(project.PathOf("files")).FullName;
        project.Write("content/log", "current\n");
        await c[1].Machine.RunAsync($"/usr/sbin/mkfs.ext4 -q -d {project.PathOf("content")} {project.PathOf("disk")} 16M");
        await c[1].Machine.RunAsync(MountCommand(project));
        project.Write(".env", $"FILES={files}\nDEVICE={await DeviceAsync(c, project)}");
        _ = (await project.StackAsync(c[1], "deploy")).Ok;
    }

    private static async Task<string> DeviceAsync(LanCluster c, Project project) =>
        (await c[1].Machine.RunAsync($"findmnt --noheadings --output SOURCE {project.PathOf("files")}")).Trim();

    private static async Task CauseErrorAsync(LanCluster c, Project project) =>
        await c[1].Machine.RunAsync($"echo test >/sys/fs/ext4/{Path.GetFileName(await DeviceAsync(c, project))}/trigger_fs_error");
}
