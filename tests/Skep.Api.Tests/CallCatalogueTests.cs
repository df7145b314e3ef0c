using Docker.Swarmkit.V1;
using Google.Protobuf.Reflection;
using Skep.Api.Calls;

namespace Skep.Api.Tests;

public sealed class CallCatalogueTests
{
    private static readonly Dictionary<string, Access> ByService = new()
    {
        ["Dispatcher"] = Access.Nodes,
        ["LogBroker"] = Access.Nodes,
        ["ResourceAllocator"] = Access.Nodes,
        ["Control"] = Access.Managers,
        ["Watch"] = Access.Managers,
        ["Logs"] = Access.Managers,
        ["Health"] = Access.Managers,
        ["Raft"] = Access.Managers,
        ["RaftMembership"] = Access.Managers,
    };

    [Fact]
    public void Every_method_has_a_row_and_every_row_a_method()
    {
        // The data plane is a process of its own, on a socket that its owner alone can open.
        IEnumerable<MethodDescriptor> served = AllMethods().Where(m => m.Service.FullName != "skep.v1.DataPlane");
        Assert.Equal(
            served.Select(Name).Order(StringComparer.Ordinal), CallCatalogue.Rows.Select(r => r.Method).Order(StringComparer.Ordinal));
    }

    [Fact]
    public void Every_method_of_SwarmKit_is_open_to_whom_SwarmKit_opens_it() =>
        Assert.All(
            AllMethods().Where(m => m.Service.File.Package == "docker.swarmkit.v1"),
            m => Assert.Equal((Name(m), Expected(m)), (Name(m), CallCatalogue.Of(Name(m)).Access)));

    [Fact]
    public void Only_a_request_that_is_a_stream_cannot_be_sent_again() =>
        Assert.All(AllMethods(), m => Assert.Equal((Name(m), m.IsClientStreaming), (Name(m), CallCatalogue.Of(Name(m)).StreamsRequest)));

    [Fact]
    public void What_only_reads_the_cluster_is_answered_without_a_leader_too() =>
        Assert.All(
            AllMethods().Where(m => m.Service.Name == "Control"),
            m => Assert.Equal(
                (m.Name, m.Name.StartsWith("Get", StringComparison.Ordinal) || m.Name.StartsWith("List", StringComparison.Ordinal)),
                (m.Name, CallCatalogue.Of(Name(m)).Answerer == Answerer.LeaderForReads)));

    [Theory]
    [InlineData("/docker.swarmkit.v1.Dispatcher/Session", Answerer.Leader)]
    [InlineData("/docker.swarmkit.v1.NodeCA/IssueNodeCertificate", Answerer.Leader)]
    [InlineData("/docker.swarmkit.v1.CA/GetRootCACertificate", Answerer.Asked)]
    [InlineData("/docker.swarmkit.v1.Watch/Watch", Answerer.Asked)]
    [InlineData("/skep.v1.Why/WhyService", Answerer.LeaderForReads)]
    [InlineData("/skep.v1.Later/Added", Answerer.Leader)]
    public void A_call_goes_to_the_manager_that_can_answer_it(string method, Answerer answerer) =>
        Assert.Equal(answerer, CallCatalogue.Of(method).Answerer);

    [Theory]
    [InlineData("/docker.swarmkit.v1.Unheard/Of")]
    [InlineData("/docker.swarmkit.v1.Control2/ListNodes")]
    [InlineData("/docker.swarmkit.v1.Control/listnodes")]
    [InlineData("/grpc.reflection.v1.ServerReflection/ServerReflectionInfo")]
    [InlineData("/skep.v10.Why/ExplainTask")]
    [InlineData("")]
    [InlineData(null)]
    public void What_is_not_known_is_open_to_nobody(string? method) => Assert.Equal(Access.Nobody, CallCatalogue.Of(method).Access);

    private static Access Expected(MethodDescriptor method) => (method.Service.Name, method.Name) switch
    {
        ("CA", "GetRootCACertificate") or ("NodeCA", "IssueNodeCertificate" or "NodeCertificateStatus") => Access.Anybody,
        ("ExpiredCertificates", "Renew") => Access.Anybody,
        ("CA", "GetUnlockKey") => Access.Managers,
        (var service, _) => ByService[service],
    };

    private static string Name(MethodDescriptor method) => $"/{method.Service.FullName}/{method.Name}";

    private static IEnumerable<MethodDescriptor> AllMethods() => Contracts.Files.SelectMany(f => f.Services)
        .SelectMany(s => s.Methods);
}
