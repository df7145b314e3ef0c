using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Api;
using Skep.Manager.Tests.Stacks;
using Skep.Manager.VolumeOperations;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Tests.StackBackups;

public sealed class The_backup_schedule_of_a_stack
{
    private static readonly string Subject = VolumeBackups.OfStack(Shop.Name);

    private readonly StackCluster _c = new();

    public The_backup_schedule_of_a_stack() => _c.Manager.Write(static tx =>
    {
        FinalizedRelease.Write(tx);
        StoredRepositories.Put(tx, new() { Name = "offsite", Repository = new() { Location = "/mnt/backup" } });
    });

    private BackupSchedule? Schedule => _c.Store.Read(BackupSchedules.WithGaps).SingleOrDefault();

    private List<string> Problems =>
        _c.Store.Read(view => VolumeProblems.Find(view, _c.Manager.Now)).ConvertAll(static problem => problem.Describe().Detail);

    [Fact]
    public void Follows_the_file_and_outlasts_a_rollback_to_a_deployment_without_one()
    {
        _c.Succeed(Shop.Usual());
        _c.Succeed(WithBackup(Shop.Usual("web:2")));

        _c.Start(new DeployStackRequest { Stack = new() { Name = Shop.Name }, RollbackTo = 1 });
        _c.Finish();

        Assert.Equal((Subject, "offsite"), (Schedule!.Volume, Schedule.Location));
        Assert.Contains(_c.Plan(Shop.Usual()).Warnings, static w => w.Message.Contains("ends the stack's scheduled backups"));
        _c.Succeed(Shop.Usual());
        Assert.Null(Schedule);
    }

    [Fact]
    public void Ends_with_the_stack()
    {
        _c.Succeed(WithBackup(Shop.Usual()));

        _c.Remove();

        Assert.Null(Schedule);
    }

    [Fact]
    public void Is_named_when_one_of_its_volumes_is_to_be_restored_alone()
    {
        _c.Succeed(WithBackup(Shop.Usual()));
        StoredVolumeOperation backup = RequestBackup();
        backup.Operation.Volumes.Add("shop_data");
        _c.Manager.Write(tx => BackupSchedules.RecordResult(tx, new(backup) { IsCommitted = true }, _c.Manager.Now));

        RpcException refusal = Assert.Throws<RpcException>(() => _c.Store.Read(
            view => BackupRequests.Restore(view, new() { Volume = "shop_data", Replace = true }, _c.Manager.Now)));

        Assert.EndsWith("swarmctl stack restore shop --replace", refusal.Status.Detail);
    }

    [Fact]
    public void Needs_a_repository_that_is_defined()
    {
        StackSpec stack = WithBackup(Shop.Usual());
        stack.Backup.Repository = "elsewhere";

        Assert.Contains("swarmctl repository add elsewhere LOCATION", Assert.Single(_c.Plan(stack).AllErrors()));
    }

    [Fact]
    public void Is_incomplete_while_each_node_has_its_own_volume_unless_that_is_excluded()
    {
        StackSpec stack = WithBackup(Shop.Of(Shop.Service("web").With(static spec =>
        {
            spec.Replicated.Replicas = 2;
            spec.Task.Container.Mounts.Add(Volume("shop_cache"));
        })));
        _c.Succeed(stack);
        Assert.Contains("lacks the volume shop_cache of shop_web", Assert.Single(Problems));

        stack.Backup.Exclude.Add("shop_cache");
        _c.Succeed(stack);

        Assert.Empty(Problems);
    }

    [Theory]
    [InlineData("n1", 0)]
    [InlineData("n2", 1)]
    public void Has_what_a_job_writes_to_the_directory_of_a_service_on_its_node(string nodeOfJob, int gaps)
    {
        StackService uploads = Shop.Service("uploads").With(static spec =>
        {
            spec.Annotations.Labels["skep.bind-node"] = "n1";
            spec.Task.Container.Mounts.Add(new Mount { Type = Mount.Types.Type.Bind, Source = "/srv/files", Target = "/files" });
        });
        StackService import = Shop.Job("import").With(spec =>
        {
            spec.Task.Placement = new() { Constraints = { $"node.id=={nodeOfJob}" } };
            spec.Task.Container.Mounts.Add(new Mount { Type = Mount.Types.Type.Bind, Source = "/srv/files/new", Target = "/new" });
        });

        _c.Succeed(WithBackup(Shop.Of(uploads, import)));

        Assert.Equal(gaps, Problems.Count(static problem => problem.Contains("lacks the path /srv/files/new", StringComparison.Ordinal)));
    }

    [Fact]
    public void Lacks_nothing_of_a_job_that_has_not_run_yet_and_shares_the_directory_of_a_service()
    {
        var files = new Mount { Type = Mount.Types.Type.Bind, Source = "/srv/files", Target = "/files" };
        StackService uploads = Shop.Service("uploads").With(spec =>
        {
            spec.Annotations.Labels["skep.bind-node"] = "n1";
            spec.Task.Container.Mounts.Add(files);
        });
        StackService cleanup = Shop.Job("cleanup").With(spec =>
        {
            spec.Annotations.Labels["skep.schedule"] = "@yearly";
            spec.Task.Container.Mounts.Add(files);
        });

        _c.Succeed(WithBackup(Shop.Of(uploads, cleanup)));

        Assert.Empty(Problems);
    }

    [Fact]
    public void Covers_the_volumes_that_the_status_lists_without_it()
    {
        StackSpec stack = Shop.Of(Shop.Service("db").With(static spec => spec.Task.Container.Mounts.Add(Volume("shop_data"))));
        _c.Succeed(stack);
        Assert.Equal(["the volume shop_data"], _c.Store.Read(UnprotectedData.Find));

        _c.Succeed(WithBackup(stack));

        Assert.Empty(_c.Store.Read(UnprotectedData.Find));
    }

    [Fact]
    public void Is_suspended_when_a_volume_of_its_last_backup_is_removed_and_resumes_without_deleting_any()
    {
        _c.Succeed(WithBackup(Shop.Usual()));
        StoredVolumeOperation backup = RequestBackup();
        backup.Operation.Volumes.Add("shop_data");
        _c.Manager.Write(tx => BackupSchedules.RecordResult(tx, new(backup) { IsCommitted = true }, _c.Manager.Now));

        _c.Manager.Write(static tx => StoredVolumes.SuspendBackups(tx, "shop_data", "the volume was removed"));

        Assert.Contains("is suspended, because the volume was removed (shop_data)", Assert.Single(Problems));
        Assert.NotNull(backup.Backup.Stack.Keep);
        Assert.Null(RequestBackup().Backup.Stack.Keep);
    }

    [Fact]
    public async Task A_restore_that_has_ended_halfway_blocks_backups_starts_and_deployments_also_after_a_removal()
    {
        const string Advice = "swarmctl stack restore shop --snapshot 01234567 --replace";
        _c.Succeed(WithBackup(Shop.Usual()));

        _c.Manager.Write(static tx => IncompleteRestores.Put(tx, new() { Stack = Shop.Name, Source = Shop.Name, Snapshot = "0123456789" }));

        Assert.Contains(Advice, Assert.Single(Problems));
        Assert.Contains(Advice, Assert.Throws<RpcException>(RequestBackup).Status.Detail);
        RpcException start = await Assert.ThrowsAsync<RpcException>(() => _c.Stacks.Start(new() { Name = Shop.Name }, StackCluster.Call));
        Assert.Contains(Advice, start.Status.Detail);
        _c.Remove();
        Assert.Contains(Advice, Assert.Single(_c.Plan(Shop.Usual()).AllErrors()));
    }

    private static Mount Volume(string name) => new()
    {
        Type = Mount.Types.Type.Volume,
        Source = name,
        Target = "/data",
        VolumeOptions = new() { Labels = { Shop.Named("").Labels } },
    };

    private static StackSpec WithBackup(StackSpec stack) =>
        new(stack) { Backup = new() { Repository = "offsite", Schedule = "@daily", Keep = new() { Daily = 7 } } };

    private StoredVolumeOperation RequestBackup() => _c.Store.Read(view => StackRequests.Backup(view, Shop.Name, "", _c.Manager.Now));
}
