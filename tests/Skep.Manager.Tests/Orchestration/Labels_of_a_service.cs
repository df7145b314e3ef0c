using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Why;
using Skep.Specs.Labels;

namespace Skep.Manager.Tests.Orchestration;

/// <summary>n1 runs this build, n2 release 0.2.0, and n3 Docker's agent.</summary>
public sealed class Labels_of_a_service
{
    private static readonly Action<ServiceSpec> Gui = static s => s.Annotations.Labels["skep.gui"] = "window";
    private static readonly Action<ServiceSpec> PerNode = static s => s.Annotations.Labels["skep.volumes"] = "per-node";
    private static readonly Action<ServiceSpec> Global = static s => s.Global = new();

    private readonly LittleManager _manager = new() { HasScheduler = true };

    public Labels_of_a_service()
    {
        _manager.Change("n1", static n => n.Description.Engine.Labels[LabelLevel.EngineLabel] = $"{SkepLabels.Level}");
        _manager.Change("n2", static n => n.Description.Engine.Labels[SkepMark.EngineLabel] = "0.2.0");
    }

    private bool IsPerNode => SkepLabels.Of(_manager.Service()).HasPerNodeVolumes;

    [Theory]
    [InlineData(false, 3)]
    [InlineData(true, 2)]
    public void Keep_tasks_on_the_nodes_that_understand_them(bool isGlobal, int tasks)
    {
        _manager.Create(isGlobal ? Gui + Global : Gui);
        _manager.RunUntilRunning(tasks);
        Assert.Equal(["n1", "n2"], _manager.Running().Select(static t => t.NodeId).Distinct().Order());
    }

    [Fact]
    public async Task Are_named_by_why_if_no_node_understands_them()
    {
        _manager.Create(Gui + (static s => s.Task.Placement = new() { Constraints = { "node.id==n3" } }));
        _manager.Run(5);

        var why = new WhyExplainer(_manager.Store, _manager.Waiting, new(), _manager.Time);
        string summary = (await why.WhyService(new() { Service = LittleManager.Web }, null!)).Service.Reasons[0].Summary;
        Assert.Contains("(label skep.gui); n3: Docker's agent, which would ignore it", summary, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("skep.gui", true)]
    [InlineData("skep.workdir", true)]
    [InlineData("skep.role", false)]
    [InlineData("team", false)]
    public void Replace_tasks_if_the_catalogue_says_so(string label, bool replaces)
    {
        _manager.Create();
        _manager.RunUntilRunning(3);

        Assert.Equal(replaces, Replaces(() => _manager.Update(s => s.Annotations.Labels[label] = "x")));
        Assert.Equal(replaces, Replaces(() => _manager.RollBack()));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void That_a_release_added_replace_and_evict_no_task_after_the_upgrade(bool isGlobal)
    {
        _manager.AdmitsAsRelease = true;
        _manager.Create(isGlobal ? Global : null);
        _manager.RunUntilRunning(3);

        Assert.False(Replaces(() =>
        {
            _manager.Update(Gui);
            _manager.StartManager();
            _manager.Change("n3", static n => n.Description.Hostname = "changed");
        }));
        Assert.Contains(_manager.Running(), static t => t.NodeId == "n3");
    }

    [Fact]
    public void That_a_release_stored_without_a_meaning_take_effect_only_in_a_spec_that_was_admitted_again()
    {
        _manager.AdmitsAsRelease = true;
        _manager.Create(PerNode + (static s => s.Annotations.Labels["skep.role"] = "shop"));
        Assert.Equal((false, "shop"), (IsPerNode, SkepLabels.Of(_manager.Service()).Share));
        Assert.Equal([SkepLabels.Volumes], SkepLabels.GrantedBy(_manager.Service().Spec, _manager.Service()).Select(static l => l.Label));

        _manager.AdmitsAsRelease = false;
        _manager.Update(static _ => { });
        Assert.True(IsPerNode);
        _manager.RollBack();
        Assert.False(IsPerNode);
        _manager.RollBack();
        Assert.True(IsPerNode);

        _manager.AdmitsAsRelease = true;
        _manager.Update(LittleManager.Image("unchecked"));
        Assert.False(IsPerNode);
    }

    [Fact]
    public void That_a_release_added_replace_no_task_when_the_service_is_scaled()
    {
        _manager.AdmitsAsRelease = true;
        _manager.Create();
        _manager.RunUntilRunning(3);
        _manager.Update(Gui);
        _manager.AdmitsAsRelease = false;
        string[] before = [.. _manager.Running().Select(static t => t.Id)];

        _manager.Update(static s => s.Replicated.Replicas = 4);
        _manager.Run(40);

        Assert.Empty(before.Except(_manager.Running().Select(static t => t.Id)));
    }

    [Fact]
    public void That_a_release_stored_leave_no_global_task_pending_on_a_Docker_Engine()
    {
        _manager.AdmitsAsRelease = true;
        _manager.Create(Gui + Global);

        _manager.RunUntilRunning(3);

        Assert.Contains(_manager.Running(), static t => t.NodeId == "n3");
    }

    [Fact]
    public async Task Stay_in_effect_beside_a_released_manager_until_the_task_spec_changes_and_then_why_says_so()
    {
        _manager.Create(PerNode);
        _manager.Change("n2", static n => n.Role = NodeRole.Manager);

        _manager.Update(static s => s.Replicated.Replicas = 4);
        Assert.True(IsPerNode);
        _manager.Update(LittleManager.Image("unchecked"));
        Assert.False(IsPerNode);

        var why = new WhyExplainer(_manager.Store, _manager.Waiting, new(), _manager.Time);
        Assert.Contains(
            (await why.WhyService(new() { Service = LittleManager.Web }, null!)).Service.Reasons,
            static r => r.Summary.StartsWith("label skep.volumes has no effect", StringComparison.Ordinal));
    }

    private bool Replaces(Action change)
    {
        string[] before = [.. _manager.Running().Select(static t => t.Id)];
        change();
        _manager.Run(40);
        Assert.Equal(3, _manager.Running().Count);
        return !before.SequenceEqual(_manager.Running().Select(static t => t.Id));
    }
}
