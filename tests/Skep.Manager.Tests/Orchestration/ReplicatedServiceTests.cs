using Docker.Swarmkit.V1;
using Skep.Manager.Orchestration;

namespace Skep.Manager.Tests.Orchestration;

public sealed class ReplicatedServiceTests
{
    private readonly LittleManager _manager = new();

    [Fact]
    public void A_new_service_gets_a_task_in_each_of_its_slots_from_one_on()
    {
        _manager.Create();
        List<SwarmTask> tasks = _manager.Tasks();
        Assert.Equal([1, 2, 3], tasks.Select(t => t.Slot));
        SwarmTask task = tasks[0];
        Assert.Equal(TaskState.Running, task.DesiredState);
        Assert.Equal(TaskState.Pending, task.Status.State);
        Assert.Equal("pending task scheduling", task.Status.Message);
        Assert.Equal("web", task.ServiceAnnotations.Name);
        Assert.Equal(_manager.Service().Spec.Task, task.Spec);
        Assert.Equal(_manager.Service().SpecVersion, task.SpecVersion);
        Assert.Equal("", task.NodeId);
    }

    [Fact]
    public void A_task_with_a_network_is_new_until_it_has_an_address()
    {
        _manager.Create(static spec => spec.Task.Networks.Add(new NetworkAttachmentConfig { Target = "net" }));
        Assert.Equal((TaskState.New, "created"), (_manager.Tasks()[0].Status.State, _manager.Tasks()[0].Status.Message));
    }

    [Fact]
    public void A_task_takes_the_log_driver_of_its_spec_or_else_of_the_cluster()
    {
        _manager.Write(tx =>
        {
            Cluster cluster = tx.List<Cluster>().Single().Clone();
            cluster.Spec.TaskDefaults = new() { LogDriver = new() { Name = "journald" } };
            tx.Update(cluster);
        });
        _manager.Create();
        _manager.Create(s => s.Task.LogDriver = new() { Name = "syslog" }, "other");
        Assert.All(_manager.Tasks(), t => Assert.Equal("journald", t.LogDriver.Name));
        Assert.All(_manager.Tasks("other"), t => Assert.Equal("syslog", t.LogDriver.Name));
    }

    [Fact]
    public void Scaling_up_keeps_what_runs_and_shows_no_update()
    {
        _manager.Create();
        _manager.RunUntilRunning(3);
        List<SwarmTask> before = _manager.Running();
        _manager.Update(s => s.Replicated.Replicas = 6);
        _manager.RunUntilRunning(6);
        Assert.Equal(before.Select(t => t.Id), _manager.Running().Take(3).Select(t => t.Id));
        Assert.Equal([1, 2, 3, 4, 5, 6], _manager.Running().Select(t => t.Slot));
        Assert.Null(_manager.Service().UpdateStatus);
    }

    [Fact]
    public void Scaling_from_one_to_a_thousand_takes_a_handful_of_transactions()
    {
        _manager.Create(s => s.Replicated.Replicas = 1);
        _manager.RunUntilRunning(1);
        ulong before = _manager.Transactions;
        _manager.Update(s => s.Replicated.Replicas = 1000);
        Assert.Equal(1000, _manager.Wanted().Count);
        Assert.InRange(_manager.Transactions - before, 2u, 10u);
    }

    [Fact]
    public void Scaling_down_marks_tasks_for_removal_and_they_go_once_they_have_stopped()
    {
        _manager.Create();
        _manager.RunUntilRunning(3);
        _manager.Update(s => s.Replicated.Replicas = 1);
        Assert.Equal(2, _manager.Tasks().Count(t => t.DesiredState == TaskState.Remove));
        Assert.Single(_manager.Wanted());
        _manager.RunUntil(() => _manager.Tasks().Count == 1, "the removed tasks are gone");
    }

    [Fact]
    public void Scaling_to_none_and_back_starts_again_from_slot_one()
    {
        _manager.Create();
        _manager.RunUntilRunning(3);
        _manager.Update(s => s.Replicated.Replicas = 0);
        _manager.RunUntil(() => _manager.Tasks().Count == 0, "all tasks are gone");
        _manager.Update(s => s.Replicated.Replicas = 2);
        _manager.RunUntilRunning(2);
        Assert.Equal([1, 2], _manager.Running().Select(t => t.Slot));
    }

    [Fact]
    public void A_slot_whose_old_task_still_stops_waits_for_it()
    {
        _manager.StopsFor = TimeSpan.FromSeconds(5);
        _manager.Create();
        _manager.RunUntilRunning(3);
        _manager.Update(s => s.Replicated.Replicas = 0);
        _manager.Run(1);
        _manager.Update(s => s.Replicated.Replicas = 3);
        Assert.All(_manager.Wanted(), t => Assert.Equal(TaskState.Ready, t.DesiredState));
        _manager.RunUntilRunning(3);
    }

    [Fact]
    public void Scaling_down_first_removes_tasks_that_do_not_run()
    {
        _manager.FateOf = t => t.Slot == 1 ? Fate.Rejected : Fate.Runs;
        _manager.Create();
        _manager.RunUntil(() => _manager.Running().Count == 2, "two run");
        _manager.Update(s => s.Replicated.Replicas = 2);
        Assert.Equal([2, 3], _manager.Wanted().Select(t => t.Slot));
    }

    [Fact]
    public void Scaling_down_removes_tasks_from_the_nodes_with_the_most_tasks()
    {
        _manager.Set("n2", NodeSpec.Types.Availability.Pause);
        _manager.Set("n3", NodeSpec.Types.Availability.Pause);
        _manager.Create(s => s.Replicated.Replicas = 4);
        _manager.RunUntilRunning(4);
        _manager.Set("n2", NodeSpec.Types.Availability.Active);
        _manager.Set("n3", NodeSpec.Types.Availability.Active);
        _manager.Update(s => s.Replicated.Replicas = 6);
        _manager.RunUntilRunning(6);
        _manager.Update(s => s.Replicated.Replicas = 3);
        Assert.Equal(["n1", "n2", "n3"], _manager.Wanted().Select(t => t.NodeId).Order());
    }

    [Fact]
    public void A_free_slot_in_the_middle_is_filled_before_a_new_one()
    {
        _manager.Create();
        _manager.RunUntilRunning(3);
        _manager.Write(tx => tx.Remove<SwarmTask>(_manager.Running()[1].Id));
        Assert.Equal([1, 2, 3], _manager.Wanted().Select(t => t.Slot));
    }

    [Fact]
    public void Removing_a_service_stops_and_deletes_its_tasks()
    {
        _manager.Create();
        _manager.RunUntilRunning(3);
        _manager.Remove();
        Assert.All(_manager.Tasks(), t => Assert.Equal(TaskState.Remove, t.DesiredState));
        Assert.Equal(3, _manager.Tasks().Count);
        _manager.RunUntil(() => _manager.Tasks().Count == 0, "the tasks are gone");
    }

    [Fact]
    public void Tasks_of_a_service_removed_while_nobody_led_are_stopped_by_the_next_leader()
    {
        _manager.Create();
        _manager.RunUntilRunning(3);
        _manager.Write(tx =>
        {
            foreach (SwarmTask task in tx.TasksByService("web").ToList())
            {
                SwarmTask other = task.Clone();
                other.Id = "x" + task.Id[1..];
                other.ServiceId = "gone";
                tx.Create(other);
            }
        });
        _manager.StartManager();
        Assert.Equal(3, _manager.Tasks("gone").Count(t => t.DesiredState == TaskState.Remove));
        Assert.Equal(3, _manager.Running().Count);
    }

    [Fact]
    public void A_service_marked_for_deletion_is_deleted_after_its_last_task()
    {
        _manager.Create();
        _manager.RunUntilRunning(3);
        _manager.Write(tx =>
        {
            Service service = tx.Get<Service>("web")!.Clone();
            service.PendingDelete = true;
            tx.Update(service);
        });
        Assert.NotNull(_manager.Service());
        _manager.RunUntil(() => _manager.Store.Read(v => v.Get<Service>("web")) is null, "the service is gone");
        Assert.Empty(_manager.Tasks());
    }
}
