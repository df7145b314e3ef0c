using Skep.Acceptance.Networks;
using Skep.Acceptance.Stacks;
using Skep.TestEngine;

namespace Skep.Acceptance.Volumes;

public sealed class A_disk_that_is_not_mounted
{
    private const string Compose = """
        services:
          uploads:
            image: busybox
            command: [sh, -c, "echo started >>/data/log; trap exit TERM; sleep 1000 & wait"]
            volumes: ["${FILES}:/data"]
            deploy: { update_config: { monitor: 1s } }
        """;

    private static readonly string ComposeWithDevice = Compose.Replace("${FILES}:/data", "data:/data", StringComparison.Ordinal)
        + "\nvolumes: { data: { driver: local, driver_opts: { type: none, o: bind, device: '${FILES}' } } }";

    [Fact]
    public async Task Keeps_tasks_jobs_and_backups_from_the_old_copy_beneath_it()
    {
        await using LanCluster c = await LanCluster.StartAsync(1);
        using var project = new Project(c, "shop", Compose);
        string mountPoint = project.PathOf("mnt"), files = project.PathOf("mnt/files");
        string mount = $"mount --bind {project.PathOf("disk")} {mountPoint}", unmount = $"umount --lazy {mountPoint}";
        project.Write("mnt/files/log", "old\n");
        project.Write("mnt/files/inner/log", "old\n");
        project.Write("earlier/files/log", "earlier\n");
        project.Write(".env", $"FILES={files}");
        await AddRepositoryAsync(c, project);
        project.Write("disk/files/log", "current\n"); // later than the other disk, because birth times tell them apart
        await c[1].Machine.RunAsync(mount);
        _ = (await project.StackAsync(c[1], "deploy")).Ok;
        _ = (await project.StackAsync(c[1], "rm", "shop")).Ok;

        await c[1].Machine.RunAsync(unmount);
        _ = (await project.StackAsync(c[1], "deploy", "--detach")).Ok;
        await c.UntilPrintsAsync($"{mountPoint} is not mounted on node-1", "cluster", "status");
        await c[1].Machine.RunAsync(mount);
        await c.UntilPrintsAsync("^current\nstarted\nstarted\n$", "exec", "shop_uploads.1", "cat", "/data/log");
        _ = (await project.StackAsync(c[1], "deploy")).Ok;
        await c.Skep.OkAsync("stack", "backup", "shop", "--repository", "offsite");

        await c[1].Machine.RunAsync(unmount);
        project.Write("mnt/files/stray/note", "a change of the old copy is no consent");
        await c.Skep.OkAsync("service", "update", "shop_uploads", "--force");
        await c.UntilPrintsAsync("is not mounted on node-1.*create the file .skep-accept", "service", "why", "shop_uploads");
        Said backup = await c.Skep.CtlAsync("stack", "backup", "shop", "--repository", "offsite");
        Assert.Contains($"which was on the file system at {mountPoint}", backup.Errors, StringComparison.Ordinal);
        foreach (string source in (string[])[files, mountPoint, $"{files}/inner"])
        {
            await c.Skep.OkAsync(
                "service", "create", "--name", "job", "--mode", "replicated-job", "--image", "busybox", "--command", "/bin/touch",
                "--args", "/data/note", "--mount", $"type=bind,source={source},target=/data");
            await c.UntilPrintsAsync("is not mounted on node-1", "service", "why", "job");
            await c.RemoveAsync("job");
        }

        await c[1].Machine.RunAsync($"mount --bind {project.PathOf("earlier")} {mountPoint}");
        await c.UntilPrintsAsync($"{mountPoint} on node-1 has another file system", "service", "why", "shop_uploads");
        await c[1].Machine.RunAsync(unmount);

        await c[1].Machine.RunAsync($"mount -t tmpfs memory {files}");
        await c.UntilPrintsAsync($"the file system at {files} on node-1 hides", "service", "why", "shop_uploads");
        await c[1].Machine.RunAsync($"umount {files}");

        await c[1].Machine.RunAsync($"touch {files}/.skep-accept");
        await c.UntilPrintsAsync("^old\nstarted\n$", "exec", "shop_uploads.1", "cat", "/data/log");
        Assert.False(File.Exists($"{files}/.skep-accept"));

        // A restore is a choice of the files too.
        await c[1].Machine.RunAsync($"mount --bind {project.PathOf("earlier")} {mountPoint}");
        Said restore = await c.Skep.CtlAsync("stack", "restore", "shop", "--repository", "offsite", "--replace");
        Assert.Contains($"{files} is restored to another file system", restore.Ok + restore.Errors, StringComparison.Ordinal);
        await c.UntilPrintsAsync("^current\n(started\n)+$", "exec", "shop_uploads.1", "cat", "/data/log");
    }

    [Fact]
    public async Task Is_noticed_inside_a_directory_too_and_no_restore_moves_it()
    {
        await using LanCluster c = await LanCluster.StartAsync(1);
        string compose = Compose.Replace("volumes: [", "volumes: [\"${FILES}/inner:/inner\", ", StringComparison.Ordinal);
        using var project = new Project(c, "shop", compose);
        string files = project.PathOf("files"), inner = project.PathOf("files/inner");
        string mount = $"mount --bind {project.PathOf("disk")} {inner}", unmount = $"umount --lazy {inner}";
        project.Write("files/inner/log", "old\n");
        project.Write("disk/log", "current\n");
        project.Write(".env", $"FILES={files}");
        await AddRepositoryAsync(c, project);
        await c[1].Machine.RunAsync(mount);
        _ = (await project.StackAsync(c[1], "deploy")).Ok;
        await c.Skep.OkAsync("stack", "backup", "shop", "--repository", "offsite");

        Said restore = await c.Skep.CtlAsync("stack", "restore", "shop", "--repository", "offsite", "--replace");
        Assert.Contains($"because {inner} is a mount point", restore.Errors, StringComparison.Ordinal);

        await c[1].Machine.RunAsync(unmount);
        await ExpectFailedBackupAsync();

        await c[1].Machine.RunAsync($"touch {inner}/.skep-accept");
        await c.Skep.OkAsync("service", "update", "shop_uploads", "--force", "--detach=false");
        await c.Skep.OkAsync("stack", "backup", "shop", "--repository", "offsite");
        await c[1].Machine.RunAsync(mount);
        await ExpectFailedBackupAsync();

        async Task ExpectFailedBackupAsync()
        {
            Said backup = await c.Skep.CtlAsync("stack", "backup", "shop", "--repository", "offsite");
            Assert.Contains($"{inner} is not the directory that a task has last used", backup.Errors, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Is_noticed_behind_a_volume_that_names_it_as_its_device()
    {
        await using LanCluster c = await LanCluster.StartAsync(1);
        using var project = new Project(c, "shop", ComposeWithDevice);
        string mountPoint = project.PathOf("mnt"), mount = $"mount --bind {project.PathOf("disk")} {mountPoint}";
        project.Write("mnt/files/log", "old\n");
        project.Write("disk/files/log", "current\n");
        project.Write(".env", $"FILES={mountPoint}/files");
        await c[1].Machine.RunAsync(mount);
        _ = (await project.StackAsync(c[1], "deploy")).Ok;
        _ = (await project.StackAsync(c[1], "stop", "shop")).Ok;

        await c[1].Machine.RunAsync($"umount --lazy {mountPoint}");
        _ = (await project.StackAsync(c[1], "start", "shop", "--detach")).Ok;

        await c.UntilPrintsAsync($"{mountPoint} is not mounted on node-1", "service", "why", "shop_uploads");
        await c[1].Machine.RunAsync(mount);
        await c.UntilPrintsAsync("^current\nstarted\nstarted\n$", "exec", "shop_uploads.1", "cat", "/data/log");
    }

    [Fact]
    public async Task Suspends_the_scheduled_backups_if_memory_is_accepted_in_its_place()
    {
        await using LanCluster c = await LanCluster.StartAsync(1);
        using var project = new Project(c, "shop", Compose);
        string files = project.PathOf("files");
        project.Write("files/log", "current\n");
        project.Write(".env", $"FILES={files}");
        await AddRepositoryAsync(c, project);
        _ = (await project.StackAsync(c[1], "deploy")).Ok;
        await c.Skep.OkAsync("stack", "backup", "shop", "--repository", "offsite");
        _ = (await project.StackAsync(c[1], "stop", "shop")).Ok;
        await c[1].Machine.RunAsync($"mount -t tmpfs memory {files}; touch {files}/.skep-accept");

        _ = (await project.StackAsync(c[1], "start", "shop")).Ok;
        project.Write("compose.yaml", Compose + "\nx-skep: { backup: { repository: offsite, schedule: '* * * * *' } }");
        _ = (await project.StackAsync(c[1], "deploy")).Ok;

        await c.UntilPrintsAsync("is suspended, because .* is not on its node's disk, and had data", "cluster", "status");
    }

    [Fact]
    public async Task Keeps_a_global_service_from_the_old_copy_too()
    {
        await using LanCluster c = await LanCluster.StartAsync(1);
        using var project = new Project(c, "shop", Compose.Replace("deploy: {", "deploy: { mode: global,", StringComparison.Ordinal));
        string mountPoint = project.PathOf("mnt"), mount = $"mount --bind {project.PathOf("disk")} {mountPoint}";
        project.Write("mnt/files/log", "old\n");
        project.Write("disk/files/log", "current\n");
        project.Write(".env", $"FILES={mountPoint}/files");
        await c[1].Machine.RunAsync(mount);
        _ = (await project.StackAsync(c[1], "deploy")).Ok;

        await c[1].Machine.RunAsync($"umount --lazy {mountPoint}");
        await c.Skep.OkAsync("service", "update", "shop_uploads", "--force");

        await c.UntilPrintsAsync($"{mountPoint} is not mounted on node-1", "cluster", "status");
        await c[1].Machine.RunAsync(mount);
        await c.UntilPrintsAsync("^current\nstarted\nstarted\n$", "exec", "shop_uploads", "cat", "/data/log");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Is_reported_under_a_running_task_until_its_path_leads_to_the_same_files_again(bool isDevice)
    {
        await using LanCluster c = await LanCluster.StartAsync(1);
        using var project = new Project(c, "shop", isDevice ? ComposeWithDevice : Compose);
        string files = project.PathOf("files");
        project.Write("files/log", "current\n");
        project.Write("disk/log", "old\n");
        project.Write(".env", $"FILES={files}");
        _ = (await project.StackAsync(c[1], "deploy")).Ok;

        await c[1].Machine.RunAsync($"mount --bind {project.PathOf("disk")} {files}");

        await c.UntilPrintsAsync($"{files} on the node is no longer the directory that the container", "service", "why", "shop_uploads");
        Assert.Contains("reports a problem with task shop_uploads.1", await c.Skep.OkAsync("cluster", "status"), StringComparison.Ordinal);
        await c[1].Machine.RunAsync($"umount {files}");
        await c.UntilPrintsAsync("1 of 1 tasks running; converged", "service", "why", "shop_uploads");
        Assert.Equal("current\nstarted\n", await c.Skep.OkAsync("exec", "shop_uploads.1", "cat", "/data/log"));
    }

    [Fact]
    public async Task A_backup_does_not_restart_a_task_on_the_copy_that_has_replaced_its_directory()
    {
        await using LanCluster c = await LanCluster.StartAsync(1);
        using var project = new Project(c, "shop", Compose);
        string files = project.PathOf("files");
        project.Write("files/log", "current\n");
        project.Write("copy/log", "old\n");
        project.Write(".env", $"FILES={files}");
        await AddRepositoryAsync(c, project);
        _ = (await project.StackAsync(c[1], "deploy")).Ok;
        await c[1].Machine.RunAsync($"mv {files} {files}.old; mv {project.PathOf("copy")} {files}");
        await c.UntilPrintsAsync("Replace the task only if .*: swarmctl service update shop_uploads --force", "stack", "why", "shop");

        Said backup = await c.Skep.CtlAsync("stack", "backup", "shop", "--repository", "offsite");

        Assert.Contains("task shop_uploads.1 cannot be restarted for this", backup.Errors, StringComparison.Ordinal);
        Assert.Equal("current\nstarted\n", await c.Skep.OkAsync("exec", "shop_uploads.1", "cat", "/data/log"));
        await c.Skep.OkAsync("service", "update", "shop_uploads", "--force", "--detach=false");
        Assert.Equal("old\nstarted\n", await c.Skep.OkAsync("exec", "shop_uploads.1", "cat", "/data/log"));
        await c.Skep.OkAsync("stack", "backup", "shop", "--repository", "offsite");
    }

    [Fact]
    public async Task A_volume_whose_mount_point_is_deleted_in_a_bind_is_reported_and_one_behind_a_link_is_not()
    {
        await using LanCluster c = await LanCluster.StartAsync(1);
        string mounts = "\"${FILES}:/data\", \"uploads:/data/uploads\", \"cache:/data/link/cache\"";
        string compose = Compose.Replace("\"${FILES}:/data\"", mounts, StringComparison.Ordinal) + "\nvolumes: { uploads: {}, cache: {} }";
        using var project = new Project(c, "shop", compose);
        string files = project.PathOf("files");
        project.Write("files/var/note", "");
        File.CreateSymbolicLink($"{files}/link", "/data/var");
        project.Write(".env", $"FILES={files}");
        _ = (await project.StackAsync(c[1], "deploy")).Ok;

        await c[1].Machine.RunAsync($"rmdir {files}/uploads; mkdir {files}/uploads");

        await c.UntilPrintsAsync($"mount /data/uploads: .* its mount point in {files} was deleted", "service", "why", "shop_uploads");
        await c.Skep.OkAsync("service", "update", "shop_uploads", "--force", "--detach=false");
        await c.Skep.OkAsync("exec", "shop_uploads.1", "touch", "/data/uploads/new");
        Assert.Empty(Directory.GetFiles($"{files}/uploads"));
    }

    [Fact]
    public async Task Is_no_reason_to_report_a_volume_that_keeps_its_first_device_unless_that_is_deleted()
    {
        await using LanCluster c = await LanCluster.StartAsync(1);
        using var project = new Project(c, "shop", ComposeWithDevice);
        project.Write("first/log", "first\n");
        project.Write("second/log", "second\n");
        await DeployAsync("first");

        await DeployAsync("second");

        Assert.Equal("first\nstarted\nstarted\n", await c.Skep.OkAsync("exec", "shop_uploads.1", "cat", "/data/log"));
        await DeployAsync("first");
        await c[1].Machine.RunAsync($"rm -r {project.PathOf("first")}");
        await c.UntilPrintsAsync($"its directory {project.PathOf("first")} was deleted", "service", "why", "shop_uploads");

        async Task DeployAsync(string device)
        {
            project.Write(".env", $"FILES={project.PathOf(device)}");
            _ = (await project.StackAsync(c[1], "deploy")).Ok;
        }
    }

    [Fact]
    public async Task Lets_a_task_end_and_keeps_the_next_one_waiting_while_its_file_system_has_failed()
    {
        await using LanCluster c = await LanCluster.StartAsync(1);

        // The end of a task waits for the report of what it has written to a volume of its image.
        await c[1].Machine.Engine.ImportAsync("declares", "1", ImageTar.Busybox, "VOLUME /own");
        string compose = Compose.Replace("image: busybox", "image: declares:1", StringComparison.Ordinal)
            .Replace("trap exit TERM", "trap 'touch /own/saved; exit' TERM", StringComparison.Ordinal);
        using var project = new Project(c, "shop", compose);
        string files = project.PathOf("files");
        project.Write("files/log", "current\n");
        project.Write(".env", $"FILES={files}");
        _ = (await project.StackAsync(c[1], "deploy")).Ok;

        // A FUSE file system whose server has exited.
        await c[1].Machine.RunAsync($"mount -i -t fuse -o fd=3,rootmode=40000,user_id=0,group_id=0 dead {files} 3<>/dev/fuse");

        await c.UntilPrintsAsync($"mount /data: the file system of {files} has failed", "service", "why", "shop_uploads");
        _ = (await project.StackAsync(c[1], "stop", "shop")).Ok;
        _ = (await project.StackAsync(c[1], "start", "shop", "--detach")).Ok;
        await c.UntilPrintsAsync($"waiting for .* the file system of {files} has failed.*mount it again", "cluster", "status");
        await c[1].Machine.RunAsync($"umount {files}");
        await c.UntilPrintsAsync("^current\nstarted\nstarted\n$", "exec", "shop_uploads.1", "cat", "/data/log");
        Assert.Equal("saved\n", await c.Skep.OkAsync("exec", "shop_uploads.1", "ls", "/own"));
    }

    private static async Task AddRepositoryAsync(LanCluster c, Project project)
    {
        project.Write("passphrase", "correct horse");
        string backups = Directory.CreateDirectory(Path.Combine(c.Skep.Directory, "backups")).FullName;
        await c.Skep.OkAsync("repository", "add", "offsite", backups, "--passphrase-file", project.PathOf("passphrase"));
    }
}
