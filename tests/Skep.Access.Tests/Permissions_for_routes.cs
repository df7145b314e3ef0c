using Docker.Swarmkit.V1;
using Google.Protobuf;
using Grpc.Core;
using Skep.Access.Auditing;
using Skep.Access.Calls;
using Skep.Access.Rules;
using Skep.Access.Tests.Support;
using Skep.Specs;
using Skep.Store;
using Skep.V1;

namespace Skep.Access.Tests;

/// <summary>In the stack "shop", team b's service "hidden" has x.b.test and *.w.test, and team a's "mine" has no route.</summary>
public sealed class Permissions_for_routes : IAsyncLifetime
{
    private readonly ClusterStore _store = new(TimeProvider.System);

    public async ValueTask InitializeAsync() => await _store.UpdateAsync(static tx =>
    {
        tx.Create(new Service { Id = "hidden", Spec = SpecOf("hidden", "b", "x.b.test:80,*.w.test:80") });
        tx.Create(new Service { Id = "mine", Spec = SpecOf("mine", "a", null) });
        foreach (string host in (string[])["x.b.test", "*.w.test"])
        {
            SharedKinds.Hosts.Put(tx, host, new() { Stack = "shop", Claims = { new StoredClaim { ServiceId = "hidden", Path = "/" } } });
        }
    });

    public ValueTask DisposeAsync()
    {
        _store.Dispose();
        return ValueTask.CompletedTask;
    }

    [Theory]
    [InlineData("x.b.test/login:80", true)]
    [InlineData("*.b.test:80", true)]
    [InlineData("x.w.test:80", true)]
    [InlineData("y.b.test:80", false)]
    public void Adding_a_host_needs_the_operator_role_for_the_services_that_have_it(string route, bool isTaken)
    {
        ServiceSpec spec = SpecOf("mine", "a", route);
        Docker.Swarmkit.V1.Version version = _store.Read(view => view.Get<Service>("mine")!.Meta.Version);
        (string Method, IMessage Request)[] calls =
        [
            ("Control/CreateService", new CreateServiceRequest { Spec = spec }),
            ("Control/UpdateService", new UpdateServiceRequest { ServiceId = "mine", ServiceVersion = version, Spec = spec }),
            ("Stacks/Plan", new DeployStackRequest { Stack = new() { Name = "shop", Services = { new StackService { Spec = spec } } } }),
        ];

        Assert.All(calls, call =>
        {
            string? refusal = RefusalOf("operator for team=a", call.Method, call.Request);
            Assert.Equal(isTaken, refusal is not null);
            Assert.DoesNotContain("hidden", refusal ?? "");
            Assert.Null(RefusalOf("operator for team=a, operator for team=b", call.Method, call.Request));
        });
    }

    [Fact]
    public void A_change_of_the_settings_is_audited_with_the_authority_and_the_routers()
    {
        var request = new RoutingSettings { AcmeDirectory = "https://acme.test/dir", AcmeEmail = "a@b.test", RouterNodeIds = { "n1" } };

        AuditEntry entry = _store.Read(view => AuditText.Describe("ann", "", "HttpRoutes/UpdateSettings", request, view));

        Assert.Equal(("routing", "acme_directory=https://acme.test/dir, acme_email, allows router n1"), (entry.Target, entry.Detail));
    }

    private static ServiceSpec SpecOf(string name, string team, string? route) => new()
    {
        Annotations = new()
        {
            Name = name,
            Labels = { ["team"] = team, [StackLabels.Namespace] = "shop", [route is null ? "other" : "skep.route"] = route ?? "" },
        },
        Task = new() { Container = new() { Image = "app:1" } },
    };

    private string? RefusalOf(string grant, string method, IMessage request)
    {
        var person = new Person { Name = "ann", Grants = { grant.Split(", ").Select(Grants.Parse) } };
        try
        {
            CallCatalogue.Get(method).Rule.Users.Check(new Caller(person, new(), _store.Read(static v => v)), request);
            return null;
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.PermissionDenied)
        {
            return e.Status.Detail;
        }
    }
}
