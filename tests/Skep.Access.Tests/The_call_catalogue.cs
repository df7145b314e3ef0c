using Docker.Swarmkit.V1;
using Google.Protobuf.Reflection;
using Skep.Access.Calls;
using Skep.Api;
using Skep.Api.Calls;

namespace Skep.Access.Tests;

public sealed class The_call_catalogue
{
    private static readonly Dictionary<string, NodeAccess> ByService = new()
    {
        ["Dispatcher"] = NodeAccess.Nodes,
        ["LogBroker"] = NodeAccess.Nodes,
        ["ResourceAllocator"] = NodeAccess.Nodes,
        ["Control"] = NodeAccess.Managers,
        ["Watch"] = NodeAccess.Managers,
        ["Logs"] = NodeAccess.Managers,
        ["Health"] = NodeAccess.Managers,
        ["Raft"] = NodeAccess.Managers,
        ["RaftMembership"] = NodeAccess.Managers,
    };

    [Fact]
    public void Every_method_has_a_row_and_every_row_a_method()
    {
        // The data plane is a process of its own, on a socket that its owner alone can open.
        IEnumerable<MethodDescriptor> served = AllMethods().Where(m => m.Service.FullName != "skep.v1.DataPlane");
        Assert.Equal(
            served.Select(Name).Order(StringComparer.Ordinal), CallCatalogue.All.Select(m => m.Path).Order(StringComparer.Ordinal));
        Assert.All(CallCatalogue.All, m => Assert.Equal(m.Path, Name(m.Descriptor)));
    }

    [Fact]
    public void Every_method_of_SwarmKit_is_open_to_whom_SwarmKit_opens_it() =>
        Assert.All(
            AllMethods().Where(m => m.Service.File.Package == "docker.swarmkit.v1"),
            m => Assert.Equal((Name(m), Expected(m)), (Name(m), CallCatalogue.Of(Name(m)).Nodes)));

    [Fact]
    public void Only_a_request_that_is_a_stream_cannot_be_sent_again() =>
        Assert.All(AllMethods(), m => Assert.Equal((Name(m), m.IsClientStreaming), (Name(m), CallCatalogue.Of(Name(m)).StreamsRequest)));

    [Fact]
    public void What_only_reads_the_cluster_is_answered_without_a_leader_too() =>
        Assert.All(
            AllMethods().Where(m => m.Service.Name == "Control"),
            m => Assert.Equal(
                (m.Name, m.Name.StartsWith("Get", StringComparison.Ordinal) || m.Name.StartsWith("List", StringComparison.Ordinal)),
                (m.Name, CallCatalogue.Of(Name(m)).Responder == Responder.LeaderForReads)));

    [Theory]
    [InlineData("/docker.swarmkit.v1.Dispatcher/Session", Responder.Leader)]
    [InlineData("/docker.swarmkit.v1.NodeCA/IssueNodeCertificate", Responder.Leader)]
    [InlineData("/docker.swarmkit.v1.CA/GetRootCACertificate", Responder.Local)]
    [InlineData("/docker.swarmkit.v1.Watch/Watch", Responder.Local)]
    [InlineData("/skep.v1.Why/WhyService", Responder.LeaderForReads)]
    [InlineData("/skep.v1.Later/Added", Responder.Leader)]
    public void A_call_goes_to_the_manager_that_can_answer_it(string method, Responder responder) =>
        Assert.Equal(responder, CallCatalogue.Of(method).Responder);

    [Theory]
    [InlineData("/docker.swarmkit.v1.Unheard/Of")]
    [InlineData("/docker.swarmkit.v1.Control2/ListNodes")]
    [InlineData("/docker.swarmkit.v1.Control/listnodes")]
    [InlineData("/grpc.reflection.v1.ServerReflection/ServerReflectionInfo")]
    [InlineData("/skep.v10.Why/ExplainTask")]
    [InlineData("")]
    [InlineData(null)]
    public void An_unknown_method_is_open_to_nobody(string? method) =>
        Assert.Equal(NodeAccess.Nobody, CallCatalogue.Of(method).Nodes);

    private static NodeAccess Expected(MethodDescriptor method) => (method.Service.Name, method.Name) switch
    {
        ("CA", "GetRootCACertificate") or ("NodeCA", "IssueNodeCertificate" or "NodeCertificateStatus") => NodeAccess.Anybody,
        ("ExpiredCertificates", "Renew") => NodeAccess.Anybody,
        ("CA", "GetUnlockKey") => NodeAccess.Managers,
        (var service, _) => ByService[service],
    };

    private static string Name(MethodDescriptor method) => $"/{method.Service.FullName}/{method.Name}";

    private static IEnumerable<MethodDescriptor> AllMethods() =>
        typeof(Ids).Assembly.GetTypes().Concat(typeof(Control).Assembly.GetTypes())
        .Select(static type => type.GetProperty("Descriptor")).Where(static p => p?.PropertyType == typeof(ServiceDescriptor))
        .SelectMany(static p => ((ServiceDescriptor)p!.GetValue(null)!).Methods);
}
