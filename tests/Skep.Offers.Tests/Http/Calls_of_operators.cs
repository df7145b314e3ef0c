using System.Text.Json.Nodes;
using Docker.Swarmkit.V1;
using Skep.Mesos;
using Skep.Mesos.Operators;

namespace Skep.Offers.Tests.Http;

public sealed class Calls_of_operators() : ServedCluster(asksForLogins: false)
{
    private const string Api = "/api/v1";

    public static TheoryData<string> Reads() =>
        [.. OperatorCall.Descriptor.EnumTypes[0].Values.Select(v => v.Name)
            .Where(name => name.StartsWith("GET_", StringComparison.Ordinal) && name != "GET_OPERATIONS")];

    [Theory]
    [MemberData(nameof(Reads))]
    public async Task That_read_get_a_response_of_their_own_type_in_both_forms(string type)
    {
        await LaunchAsync("a");
        string call = $$"""{"type":"{{type}}"}""";

        JsonNode answer = await JsonAsync(Api + "/operator", call);
        HttpResponseMessage binary = await SendAsync(Api, call, change: r => r.Headers.Accept.Add(new("application/x-protobuf")));

        Assert.Equal(["type", type.ToLowerInvariant()], answer.AsObject().Select(field => field.Key));
        Assert.Equal(type, (string?)answer["type"]);
        OperatorResponse read = MesosCodec.Protobuf.Read<OperatorResponse>(await binary.Content.ReadAsByteArrayAsync());
        Assert.Equal(type.Replace("_", ""), read.Type.ToString(), ignoreCase: true);
    }

    [Theory]
    [InlineData("/version", "version", "1.11.0")]
    [InlineData("/state", "frameworks.0.tasks.0.state", "TASK_STAGING")]
    [InlineData("/master/state-summary", "slaves.0.TASK_STAGING", "1")]
    [InlineData("/slaves/n1", "slaves.0.used_resources.cpus", "1")]
    [InlineData("/slaves?slave_id=n1", "slaves.0.resources.ports", "[31000-32000]")]
    [InlineData("/slaves?slave_id=n2", "slaves", "[]")]
    [InlineData("/frameworks?framework_id=m-0000", "frameworks.0.role", "a")]
    [InlineData("/tasks/?task_id=t", "tasks.0.slave_id", "n1")]
    [InlineData("/tasks?offset=1", "tasks", "[]")]
    [InlineData("/roles", "roles.0.frameworks.0", "m-0000")]
    [InlineData("/metrics/snapshot", "master/cpus_percent", "0.25")]
    public async Task Of_the_older_endpoints_have_Mesos_shapes(string path, string field, string value)
    {
        await LaunchAsync("a");

        Assert.Equal(value, At(await JsonAsync(path), field));
    }

    [Fact]
    public async Task That_Skep_does_not_have_say_so() => Assert.Equal(501, await StatusAsync(Api, """{"type":"GET_OPERATIONS"}"""));

    [Fact]
    public async Task That_change_something_need_an_operator_even_on_the_loopback()
    {
        const string Call = """{"type":"UPDATE_WEIGHTS","update_weights":{"weight_infos":[{"role":"a","weight":2}]}}""";

        Assert.Equal((401, 401), (await StatusAsync(Api, Call), await StatusAsync(Api, Call, "root:wrong")));
        Assert.Equal((403, 403), (await StatusAsync(Api, Call, "viewer"), await StatusAsync(Api, Call, "a")));
        Assert.Equal((401, 200), (await StatusAsync("/teardown", "frameworkId=x"), await StatusAsync(Api, Call, "root")));
        Assert.Equal("2", At(await JsonAsync("/weights"), "0.weight"));
        Assert.Equal(400, await StatusAsync(Api, Call.Replace("2", "0"), "root"));
    }

    [Fact]
    public async Task Set_a_limit_below_what_is_used_only_by_force()
    {
        await LaunchAsync("a");
        const string Call = """{"type":"UPDATE_QUOTA","update_quota":{"force":false,"quota_configs":[{"role":"a","limits":{"cpus":{"value":0.5}}}]}}""";

        Assert.Equal((400, 200), (await StatusAsync(Api, Call, "root"), await StatusAsync(Api, Call.Replace("false", "true"), "root")));
        Assert.Equal("0.5", At(await JsonAsync("/roles"), "roles.0.quota.limit.cpus"));
    }

    [Fact]
    public async Task Reserve_what_is_free_and_give_it_back()
    {
        await LaunchAsync("a");
        Task<int> Call(string type, int cpus) => StatusAsync(
            Api,
            $$$"""
            {"type":"{{{type}}}","{{{type.ToLowerInvariant()}}}":{"agent_id":{"value":"n1"},"resources":[
            {"name":"cpus","type":"SCALAR","scalar":{"value":{{{cpus}}} },"reservations":[{"type":"DYNAMIC","role":"db"}]}]}}
            """,
            "root");

        Assert.Equal((409, 202), (await Call("RESERVE_RESOURCES", 4), await Call("RESERVE_RESOURCES", 3)));
        Assert.Equal("3", At(await JsonAsync("/slaves"), "slaves.0.reserved_resources.db.cpus"));
        Assert.Equal((409, 202), (await Call("UNRESERVE_RESOURCES", 4), await Call("UNRESERVE_RESOURCES", 3)));
    }

    [Theory]
    [InlineData("DEACTIVATE_AGENT", NodeSpec.Types.Availability.Pause)]
    [InlineData("DRAIN_AGENT", NodeSpec.Types.Availability.Drain)]
    [InlineData("MARK_AGENT_GONE", NodeSpec.Types.Availability.Drain)]
    public async Task Pause_and_drain_nodes(string type, NodeSpec.Types.Availability availability)
    {
        Task<int> Call(string name) =>
            StatusAsync(Api, $$$"""{"type":"{{{name}}}","{{{name.ToLowerInvariant()}}}":{"agent_id":{"value":"n1"} } }""", "root");
        NodeSpec.Types.Availability Now() => Store.Read(view => view.Get<Node>("n1")!.Spec.Availability);

        Assert.Equal((200, availability), (await Call(type), Now()));
        Assert.Equal((200, NodeSpec.Types.Availability.Active), (await Call("REACTIVATE_AGENT"), Now()));
    }

    [Fact]
    public async Task Follow_a_framework_from_its_start_to_its_teardown()
    {
        Subscription watcher = await SubscribeAsync(Api, """{"type":"SUBSCRIBE"}""");
        Assert.Equal("host-n1", At(await watcher.NextAsync("SUBSCRIBED"), "get_state.get_agents.agents.0.agent_info.hostname"));

        Subscription framework = await LaunchAsync("a");
        Assert.Equal(200, await StatusAsync("/teardown", "frameworkId=m-0000", "root"));

        Assert.Equal("n", At(await watcher.NextAsync("FRAMEWORK_ADDED"), "framework.framework_info.name"));
        Assert.Equal("t", At(await watcher.NextAsync("TASK_ADDED"), "task.task_id.value"));
        await watcher.NextAsync("FRAMEWORK_REMOVED");
        Assert.Equal("Framework has been removed: root tore it down", At(await framework.NextAsync("ERROR"), "message"));
    }

    private static string At(JsonNode root, string path) =>
        path.Split('.').Aggregate(root, (node, part) => (int.TryParse(part, out int index) ? node[index] : node[part])!).ToString();
}
