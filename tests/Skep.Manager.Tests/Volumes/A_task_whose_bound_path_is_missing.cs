using Docker.Swarmkit.V1;
using Skep.Manager.Why;
using Skep.TestObjects;

namespace Skep.Manager.Tests.Volumes;

public sealed class A_task_whose_bound_path_is_missing
{
    [Fact]
    public void Gets_the_advice_to_bring_that_path_back()
    {
        var bind = new Mount { Type = Mount.Types.Type.Bind, Source = "/srv/media", Target = "/media" };
        var task = new SwarmTask
        {
            Spec = new() { Container = new() { Mounts = { bind } } },
            Status = new() { State = TaskState.Rejected, Err = "bind source path does not exist: /srv/media" },
        };

        Assert.Contains("copy or create it there", EndingExplainer.Explain(task, A.Node("n1"), "web")!.Mend, StringComparison.Ordinal);
    }
}
