using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Access.Auditing;
using Skep.Access.Calls;
using Skep.Access.Rules;
using Skep.Access.Tests.Support;
using Skep.Store;
using Skep.V1;

namespace Skep.Access.Tests;

public sealed class Running_a_job
{
    [Fact]
    public async Task Needs_the_operator_role_for_the_service_and_is_audited()
    {
        using var store = new ClusterStore(TimeProvider.System);
        await store.UpdateAsync(static tx => tx.Create(
            new Service { Id = "id", Spec = new() { Annotations = new() { Name = "report", Labels = { ["team"] = "a" } } } }));
        var request = new RunJobRequest { ServiceId = "id" };
        void RunAs(string grant) => CallCatalogue.Get("Jobs/Run").Rule.Users.Check(
            new Caller(new Person { Name = "ann", Grants = { Grants.Parse(grant) } }, new(), store.Read(static v => v)), request);

        RunAs("operator for team=a");
        Assert.Throws<RpcException>(() => RunAs("operator for team=b"));
        Assert.Throws<RpcException>(() => RunAs("viewer"));
        Assert.Contains("report", store.Read(view => AuditText.Describe("ann", "", "Jobs/Run", request, view)).Target);
    }
}
