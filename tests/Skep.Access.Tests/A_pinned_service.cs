using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Access.Calls;
using Skep.Access.Rules;
using Skep.Access.Tests.Support;
using Skep.Specs.Labels;
using Skep.Store;
using Skep.V1;

namespace Skep.Access.Tests;

/// <summary>Docker's clients do not see the labels that record where a service's data is, and so do not send them back.</summary>
public sealed class A_pinned_service : IDisposable
{
    private readonly ClusterStore _store = new(TimeProvider.System);

    [Fact]
    public async Task Is_scaled_by_an_operator_but_given_another_node_only_by_an_administrator()
    {
        await _store.UpdateAsync(static tx => tx.Create(new Service { Id = "db", Spec = SpecOf(replicas: 1, node: "n1") }));

        UpdateAsOperator(SpecOf(replicas: 0, node: null));

        RpcException refusal = Assert.Throws<RpcException>(() => UpdateAsOperator(SpecOf(replicas: 1, node: "n2")));
        Assert.Equal(StatusCode.PermissionDenied, refusal.StatusCode);
    }

    public void Dispose() => _store.Dispose();

    private static ServiceSpec SpecOf(ulong replicas, string? node)
    {
        var bind = new Mount { Type = Mount.Types.Type.Bind, Source = "/srv/db", Target = "/data" };
        var spec = new ServiceSpec
        {
            Annotations = new() { Name = "db" },
            Replicated = new() { Replicas = replicas },
            Task = new() { Container = new() { Image = "db:1", Mounts = { bind } } },
        };
        if (node is not null)
        {
            spec.Annotations.Labels[SkepLabels.BindNode.Name] = node;
        }
        return spec;
    }

    private void UpdateAsOperator(ServiceSpec spec)
    {
        IStoreView view = _store.Read(static view => view);
        var request = new UpdateServiceRequest { ServiceId = "db", ServiceVersion = view.Get<Service>("db")!.Meta.Version, Spec = spec };
        var person = new Person { Name = "ann", Grants = { Grants.Parse("operator") } };
        CallCatalogue.Get("Control/UpdateService").Rule.Users.Check(new Caller(person, new(), view), request);
    }
}
