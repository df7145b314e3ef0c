using Skep.V1;
using Swarmctl.Clusters;

namespace Swarmctl.Tests.Clusters;

public sealed class StatusVerdictTests
{
    [Theory]
    [InlineData(0, 0, 0)]
    [InlineData(0, 2, 1)]
    [InlineData(1, 2, 2)]
    public void The_worst_problem_sets_the_exit_code(uint critical, uint warnings, int code)
    {
        var workload = new ClusterStatusResponse { ProblemCounts = new() { Critical = critical, Warnings = warnings } };

        Assert.Equal(code, StatusVerdict.ExitCodeOf(new() { HasQuorum = true, Workload = workload }));
    }

    [Fact]
    public void No_quorum_is_critical_and_a_leader_without_the_list_is_unknown()
    {
        Assert.Equal(2, StatusVerdict.ExitCodeOf(new()));
        Assert.Equal(3, StatusVerdict.ExitCodeOf(new() { HasQuorum = true, Workload = new() }));
    }
}
