using Docker.Swarmkit.V1;
using Google.Protobuf;
using Grpc.Core;
using Skep.Api;
using Skep.Manager.Tests.Support;
using Skep.Specs;
using Grant = Skep.V1.Grant;

namespace Skep.Manager.Tests.Control;

/// <summary>The manager that a user has called has authorized these calls, and the leader gets them.</summary>
public sealed class The_calls_of_a_team : IDisposable
{
    private readonly ControlCluster _cluster = new();

    public void Dispose() => _cluster.Dispose();

    [Theory]
    [InlineData("team=shop", "another service")]
    [InlineData("team=bank", "service 'holder'")]
    [InlineData("", "service 'holder'")]
    public async Task Name_the_holder_of_a_port_only_if_the_user_may_see_it(string viewed, string named)
    {
        ServiceSpec holder = SpecOf("holder", "bank"), wanted = SpecOf("other", "shop");
        holder.Endpoint = wanted.Endpoint = new() { Ports = { new PortConfig { TargetPort = 80, PublishedPort = 8080 } } };
        await _cluster.CreateService(holder);

        await ControlCluster.RefusedAbout(StatusCode.InvalidArgument, $"already in use by {named}", () => CreateAsync(wanted, viewed));
    }

    [Theory]
    [InlineData("team=shop", "another service")]
    [InlineData("team=bank", "service holder")]
    public async Task Name_the_holder_of_a_fixed_address_only_if_the_user_may_see_it(string viewed, string named)
    {
        var ipam = new IPAMOptions { Configs = { new IPAMConfig { Subnet = "10.9.0.0/24" } } };
        _cluster.Add(new Network { Id = "shared", Spec = new() { Annotations = new() { Name = "shared" }, Ipam = ipam } });
        ServiceSpec holder = SpecOf("holder", "bank"), wanted = SpecOf("other", "shop");
        var attachment = new NetworkAttachmentConfig { Target = "shared", Addresses = { "10.9.0.5" } };
        holder.Task.Networks.Add(attachment);
        wanted.Task.Networks.Add(attachment);
        _cluster.Add(new Service { Id = "holder", Spec = holder });

        await ControlCluster.RefusedAbout(StatusCode.InvalidArgument, $"belongs to {named}:", () => CreateAsync(wanted, viewed));
    }

    [Fact]
    public async Task Add_nothing_to_a_stack_that_another_team_has_just_taken()
    {
        Service loose = await _cluster.CreateService(SpecOf("loose", "shop"));
        await _cluster.CreateService(InStack(SpecOf("first", "bank")));
        ServiceSpec second = InStack(SpecOf("second", "shop"));
        var move = new UpdateServiceRequest
        {
            ServiceId = loose.Id,
            ServiceVersion = loose.Meta.Version,
            Spec = InStack(SpecOf("loose", "shop")),
        };
        var data = ByteString.CopyFromUtf8("x");
        (Annotations outside, Annotations inside) = (SpecOf("file", "shop").Annotations, InStack(SpecOf("file", "shop")).Annotations);
        using Call call = CallOfShop(viewed: "");
        Secret secret = (await _cluster.Api.CreateSecret(new() { Spec = new() { Annotations = outside, Data = data } }, call)).Secret;
        Config config = (await _cluster.Api.CreateConfig(new() { Spec = new() { Annotations = outside, Data = data } }, call)).Config;
        Func<Task>[] calls =
        [
            () => _cluster.Api.CreateService(new() { Spec = second }, call),
            () => _cluster.Api.UpdateService(move, call),
            () => _cluster.Api.CreateNetwork(new() { Spec = new() { Annotations = second.Annotations } }, call),
            () => _cluster.Api.CreateSecret(new() { Spec = new() { Annotations = second.Annotations, Data = data } }, call),
            () => _cluster.Api.CreateConfig(new() { Spec = new() { Annotations = second.Annotations, Data = data } }, call),
            () => _cluster.Api.UpdateSecret(
                new() { SecretId = secret.Id, SecretVersion = secret.Meta.Version, Spec = new() { Annotations = inside } }, call),
            () => _cluster.Api.UpdateConfig(
                new() { ConfigId = config.Id, ConfigVersion = config.Meta.Version, Spec = new() { Annotations = inside } }, call),
        ];

        foreach (Func<Task> adding in calls)
        {
            await ControlCluster.RefusedAbout(StatusCode.PermissionDenied, "stack new belongs to another team", adding);
        }
    }

    [Fact]
    public async Task Take_a_free_stack_and_add_to_it()
    {
        await CreateAsync(InStack(SpecOf("first", "shop")), viewed: "team=shop");
        await CreateAsync(InStack(SpecOf("second", "shop")), viewed: "team=shop");

        Assert.Equal(2, _cluster.Count<Service>());
    }

    private static ServiceSpec InStack(ServiceSpec spec)
    {
        spec.Annotations.Labels[StackLabels.Namespace] = "new";
        return spec;
    }

    private static ServiceSpec SpecOf(string name, string team)
    {
        ServiceSpec spec = ControlCluster.ServiceSpec(name);
        spec.Annotations.Labels["team"] = team;
        return spec;
    }

    private static Call CallOfShop(string viewed)
    {
        var call = Call.FromManager(ControlCluster.ManagerId);
        Grant[] grants =
            [new() { Role = Grant.Types.Role.Operator, Label = "team=shop" }, new() { Role = Grant.Types.Role.Viewer, Label = viewed }];
        call.UserState[Principal.Key] = new Principal("ann", IsUser: true) { Grants = grants };
        return call;
    }

    private async Task CreateAsync(ServiceSpec spec, string viewed)
    {
        using Call call = CallOfShop(viewed);
        await _cluster.Api.CreateService(new() { Spec = spec }, call);
    }
}
