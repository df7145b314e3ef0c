using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Why;

namespace Skep.Manager.Tests.Why;

public sealed class A_limit_that_a_node_cannot_set
{
    [Theory]
    [InlineData(TaskErrors.MemoryLimit, "--memory-limit")]
    [InlineData(TaskErrors.CpuLimit, "--cpu-limit")]
    [InlineData(TaskErrors.PidsLimit, "--limit-pids")]
    public void Is_explained_with_the_flag_that_removes_it(string limit, string flag)
    {
        var task = new SwarmTask
        {
            Meta = new(),
            Status = new() { State = TaskState.Rejected, Err = TaskErrors.UnsupportedLimit(limit, "cgroups are not mounted") },
        };

        Assert.EndsWith($"swarmctl service update web {flag} 0", EndingExplainer.Explain(task, node: null, "web")!.Mend);
    }
}
