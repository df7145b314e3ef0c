using Grpc.Core;
using Skep.Access.Auditing;
using Skep.Access.Calls;
using Skep.Access.Rules;
using Skep.Access.Tests.Support;
using Skep.Store;
using Skep.V1;

namespace Skep.Access.Tests;

public sealed class Permissions_for_mirrors
{
    [Fact]
    public void Only_an_administrator_creates_one_and_the_audit_log_omits_its_login()
    {
        const string Method = "StreamsMirrors/Create";
        using var store = new ClusterStore(TimeProvider.System);
        var source = new MirrorSource { Servers = { "kafka:9092" }, Password = "hidden password", KeyPem = "hidden key" };
        var request = new CreateMirrorRequest { Spec = new() { Name = "standby", Source = source } };
        void CreateAs(string grant) => CallCatalogue.Get(Method).Rule.Users.Check(
            new Caller(new Person { Name = "ann", Grants = { Grants.Parse(grant) } }, new(), store.Read(static v => v)), request);

        CreateAs("administrator");
        Assert.Throws<RpcException>(() => CreateAs("operator"));
        string entry = store.Read(view => AuditText.Describe("ann", "", Method, request, view)).ToString();
        Assert.Contains("kafka:9092", entry, StringComparison.Ordinal);
        Assert.DoesNotContain("hidden", entry, StringComparison.Ordinal);
    }
}
