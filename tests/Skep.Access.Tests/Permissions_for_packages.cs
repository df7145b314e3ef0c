using Docker.Swarmkit.V1;
using Google.Protobuf;
using Grpc.Core;
using Skep.Access.Calls;
using Skep.Access.Rules;
using Skep.Access.Tests.Support;
using Skep.Specs;
using Skep.Store;
using Skep.V1;

namespace Skep.Access.Tests;

/// <summary>The team "data" has installed the stack "db", which exports a secret and a network, and has a private one of each.</summary>
public sealed class Permissions_for_packages : IAsyncLifetime
{
    private const string Owner = "operator+secrets for team=data", Other = "operator+secrets for team=shop";

    private readonly ClusterStore _store = new(TimeProvider.System);

    public async ValueTask InitializeAsync() => await _store.UpdateAsync(static tx =>
    {
        FinalizedRelease.Write(tx);
        foreach (string name in (string[])["exported", "private"])
        {
            var annotations = new Annotations { Name = name, Labels = { ["team"] = "data", [StackLabels.Namespace] = "db" } };
            annotations.Labels[StackLabels.Exported] = name == "exported" ? "true" : "false";
            tx.Create(new Secret { Id = $"{name}-id", Spec = new() { Annotations = annotations } });
            tx.Create(new Network { Id = $"{name}-id", Spec = new() { Annotations = annotations } });
        }
        SharedKinds.Installations.Put(tx, SharedKinds.KeyOfStack("db"), new() { Stack = "db", Owner = "team=data" });
        SharedKinds.StackAccess.Put(tx, SharedKinds.KeyOfStack("db"), new() { Name = "db", Owner = "team=data" });
    });

    public ValueTask DisposeAsync()
    {
        _store.Dispose();
        return ValueTask.CompletedTask;
    }

    [Theory]
    [InlineData(Owner, true)]
    [InlineData("operator+secrets", true)]
    [InlineData("operator for team=data", false)]
    [InlineData("viewer+secrets", false)]
    [InlineData(Other, false)]
    public async Task Its_values_its_inputs_and_its_sharing_need_the_secrets_permission_for_the_whole_stack(string grant, bool isAllowed)
    {
        await SetAccessAsync("team=data", sharedWith: "team=shop");

        Assert.All(
            [
                RefusalOf(grant, "Stacks/GetValues", new GetStackValuesRequest { Name = "db" }),
                RefusalOf(grant, "Stacks/Share", new ShareStackRequest { Name = "db" }),
                RefusalOf(grant, "PackageCatalog/Prepare", new PreparePackageRequest { Package = "mine/db" }),
                RefusalOf(
                    grant, "Stacks/Plan", new DeployStackRequest { Stack = new() { Name = "db", Values = { new GeneratedValue() } } }),
            ],
            refusal => Assert.Equal(isAllowed, refusal is null));
    }

    [Fact]
    public async Task The_next_owner_of_the_name_does_not_get_its_values()
    {
        await SetAccessAsync("team=shop");

        Assert.Contains("has left its passwords", RefusalOf(Other, "Stacks/GetValues", new GetStackValuesRequest { Name = "db" }));
    }

    [Theory]
    [InlineData("secret")]
    [InlineData("network")]
    public async Task Another_team_uses_what_it_exports_once_the_owner_allows_it(string kind)
    {
        Assert.Contains("swarmctl stack share db team=shop", RefusalOfUse(kind, "exported"));
        await SetAccessAsync("team=data", sharedWith: "team=bank");
        Assert.NotNull(RefusalOfUse(kind, "exported"));

        await SetAccessAsync("team=data", sharedWith: "team=shop");

        Assert.Null(RefusalOfUse(kind, "exported"));
        Assert.NotNull(RefusalOfUse(kind, "private"));
        Assert.NotNull(RefusalOf(Other, "Control/RemoveSecret", new RemoveSecretRequest { SecretId = "exported-id" }));
    }

    [Fact]
    public void Only_an_administrator_of_the_cluster_adds_a_source()
    {
        Assert.Null(RefusalOf("administrator", "PackageCatalog/PutSource", new PutCatalogSourceRequest()));
        Assert.NotNull(RefusalOf("administrator for team=data", "PackageCatalog/PutSource", new PutCatalogSourceRequest()));
        Assert.NotNull(RefusalOf("operator+secrets", "PackageCatalog/PutSource", new PutCatalogSourceRequest()));
    }

    private Task SetAccessAsync(string owner, params string[] sharedWith) => _store.UpdateAsync(tx =>
        SharedKinds.StackAccess.Put(tx, SharedKinds.KeyOfStack("db"), new() { Name = "db", Owner = owner, SharedWith = { sharedWith } }));

    private string? RefusalOfUse(string kind, string name)
    {
        var task = new TaskSpec { Container = new() { Image = "app:1" } };
        task.Container.Secrets.Add(kind == "secret" ? [new() { SecretId = name, SecretName = name }] : []);
        task.Networks.Add(kind == "network" ? [new() { Target = name }] : []);
        var annotations = new Annotations { Name = "shop_web", Labels = { ["team"] = "shop", [StackLabels.Namespace] = "shop" } };
        var stack =
            new StackSpec { Name = "shop", Services = { new StackService { Spec = new() { Annotations = annotations, Task = task } } } };
        return RefusalOf(Other, "Stacks/Plan", new DeployStackRequest { Stack = stack });
    }

    private string? RefusalOf(string grant, string method, IMessage request)
    {
        try
        {
            var caller = new Caller(new Person { Name = "ann", Grants = { Grants.Parse(grant) } }, new(), _store.Read(static view => view));
            CallCatalogue.Get(method).Rule.Users.Check(caller, request);
            return null;
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.PermissionDenied)
        {
            return e.Status.Detail;
        }
    }
}
