using Skep.Manager.Tests.Support;
using Skep.V1;

namespace Skep.Manager.Tests.Volumes;

public sealed class An_identity_that_cannot_be_written : CheckedCluster
{
    [Fact]
    public async Task Is_a_problem_until_its_node_has_written_it()
    {
        AgentsCheck = false;
        StartDatabase();
        using var call = Call.From("n1");

        await Volumes.Report(new() { Volumes = { new DiskVolume(Inspect("n1", Data)) { IsUnwritable = true } } }, call);

        Assert.StartsWith("node n1 cannot write the identity of volume data", Assert.Single(Problems));
        Report("n1");
        Assert.Empty(Problems);
    }
}
