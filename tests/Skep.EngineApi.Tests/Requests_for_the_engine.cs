using System.Text.Json.Nodes;

namespace Skep.EngineApi.Tests;

public sealed class Requests_for_the_engine : TestApi
{
    private const string Upgrade = "Host: docker\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n";

    [Theory]
    [InlineData("/v1.47/containers/json?all=1&filters=%7B%7D", "/v1.41/containers/json?all=1&filters=%7B%7D")]
    [InlineData("/v1.24/containers/json", "/v1.30/containers/json")]
    [InlineData("/v1.35/distribution/host:5000/a/b@sha256:1/json", "/v1.35/distribution/host:5000/a/b@sha256:1/json")]
    [InlineData("/volumes/a%3Fb%2525", "/volumes/a%3Fb%2525")]
    public async Task Are_passed_on_with_a_version_that_it_accepts(string sent, string received)
    {
        Assert.Equal((404, "not in the engine"), (await GetAsync(sent)).Error);
        Assert.Equal($"GET {received}", Engine.Requests.Last());
    }

    [Fact]
    public async Task Keep_their_headers_and_have_no_limit_on_the_body()
    {
        Engine.Handlers["/images/load"] = static (connection, head, body) =>
            connection.SendAsync(FakeEngine.Response($"{head.Contains("X-Registry-Auth: me")} {body.Length}", "201 Created"));

        Assert.Equal(new Reply(201, "True 31000000"), await PostAsync("/images/load", new string('x', 31_000_000), login: "me"));
    }

    [Fact]
    public async Task Include_local_networks_and_a_prune_that_spares_the_agents_bridges()
    {
        Engine.Handlers["/networks/create"] = static (connection, _, body) => connection.SendAsync(FakeEngine.Response(body));

        Assert.Equal("""{ "name":"local" }""", (await PostAsync("/networks/create", """{ "name":"local" }""")).Text);
        await PostAsync("/networks/prune");
        Assert.Equal($"POST /networks/prune?{Filter("""{"label!":["io.skep.network.id"]}""")}", Engine.Requests.Last());
    }

    [Theory]
    [InlineData(Upgrade, "101 UPGRADED")]
    [InlineData("Host: docker\r\n", "200 OK")]
    public async Task Get_their_output_after_the_client_has_stopped_sending(string headers, string status)
    {
        string head = $"HTTP/1.1 {status}\r\nContent-Type: application/vnd.docker.raw-stream\r\n\r\n";
        Engine.Handlers["/v1.41/exec/1/start"] = async (connection, _, body) =>
        {
            await connection.SendAsync(head);
            await connection.SendAsync($"{body} {await connection.ReadToEndAsync()}");
            connection.StopSending();
        };
        using RawConnection client = await ConnectAsync();

        await client.SendAsync($"POST /v1.47/exec/1/start HTTP/1.1\r\n{headers}Content-Length: 2\r\n\r\n{{}}in\0\u00ffput");
        client.StopSending();

        Assert.Equal($"{head}{{}} in\0\u00ffput", await client.ReadToEndAsync());
    }

    [Theory]
    [InlineData("Content-Length: 2\r\n\r\n{}", true)]
    [InlineData("Content-Length: 3\r\n\r\n{}", false)]
    [InlineData("Content-Len", false)]
    public async Task Are_served_on_a_half_closed_connection_if_they_are_complete(string rest, bool isServed)
    {
        using RawConnection client = await ConnectAsync();

        await client.SendAsync($"POST /volumes/create HTTP/1.1\r\nHost: docker\r\n{rest}");
        client.StopSending();

        Assert.Equal(isServed, (await client.ReadToEndAsync()).Contains("not in the engine", StringComparison.Ordinal));
    }

    [Fact]
    public async Task End_at_the_engine_when_the_client_disconnects()
    {
        var ended = new TaskCompletionSource<string>();
        Engine.Handlers["/containers/1/wait"] = async (connection, _, _) =>
        {
            await connection.SendAsync("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n");
            ended.SetResult(await connection.ReadToEndAsync());
        };

        using (RawConnection client = await ConnectAsync())
        {
            await client.SendAsync("POST /containers/1/wait HTTP/1.1\r\nHost: docker\r\nContent-Length: 0\r\n\r\n");
            Assert.Equal("HTTP/1.1 200 OK", (await client.ReadHeadAsync())[0]);
        }

        Assert.Equal("", await ended.Task.WaitAsync(TimeSpan.FromMinutes(1)));
    }

    [Fact]
    public async Task Cannot_follow_an_upgrade_that_the_engine_refused()
    {
        using RawConnection client = await ConnectAsync();

        await client.SendAsync($"POST /containers/1/attach HTTP/1.1\r\n{Upgrade}\r\nPOST /swarm/init HTTP/1.1\r\nHost: docker\r\n\r\n");

        Assert.EndsWith("""{"message":"not in the engine"}""", await client.ReadToEndAsync(), StringComparison.Ordinal);
        Assert.Equal(["POST /containers/1/attach"], Engine.Requests);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Never_change_a_swarm(bool isManager)
    {
        IsManager = isManager;
        (string Path, int Status)[] requests =
        [
            ("/swarm/init", 503), ("/v1.41/swarm/join", 503), ("/swarm/leave?force=1", 501), ("/swarm/unlock", 501), ("/swarm%2Finit", 503),
            ("/%73warm/init", 503), ("/%761.41/swarm/init", 503), ("/v1.41.0/swarm/init/", 503), ("/Swarm/init", 404),
            ("/containers/../swarm/init", 404), ("/containers/%2e%2e/swarm/init", 404), ("/./swarm/init", 404), ("/v1/swarm/init", 400),
            ("//swarm/init", 404), ("/services/other", 404),
        ];

        foreach ((string path, int status) in requests)
        {
            Assert.Equal((path, status), (path, (await PostAsync(path, "{}")).Status));
        }
        Assert.Empty(Engine.Requests);
    }

    [Fact]
    public async Task Do_not_include_cluster_volumes()
    {
        Assert.Equal(501, (await PostAsync("/volumes/create", """{"ClusterVolumeSpec":{}}""")).Status);
        Assert.Equal(501, (await SendAsync("PUT", "/volumes/a", "{}")).Status);
        Assert.Empty(Engine.Requests);
    }

    [Fact]
    public async Task Are_merged_with_the_cluster_in_ping_version_and_info()
    {
        Engine.Respond("/v1.41/info", """{"Containers":3,"Swarm":{"LocalNodeState":"inactive"}}""");
        Engine.Respond("/v1.41/version", """{"Version":"20.10.24","ApiVersion":"1.41"}""");

        using HttpResponseMessage ping = await Http.SendAsync(new(HttpMethod.Head, "/_ping"));
        (JsonNode info, JsonNode version) = ((await GetAsync("/info")).Json, (await GetAsync("/version")).Json);

        Assert.Equal(["1.47", "active/manager", "2"], "Api-Version Swarm Builder-Version".Split(' ').SelectMany(ping.Headers.GetValues));
        Assert.Equal("20.10.24 1.47 1.24", $"{version["Version"]} {version["ApiVersion"]} {version["MinAPIVersion"]}");
        JsonNode swarm = info["Swarm"]!;
        Assert.Equal("node1 active true", $"{swarm["NodeID"]} {swarm["LocalNodeState"]} {swarm["ControlAvailable"]}");
        Assert.Equal("3 1 cluster1", $"{info["Containers"]} {swarm["Managers"]} {swarm["Cluster"]!["ID"]}");
    }

    [Fact]
    public async Task Are_all_that_a_worker_serves()
    {
        IsManager = false;
        Engine.Respond("/images/json", "the engine's");

        Assert.Equal("the engine's", (await GetAsync("/images/json")).Text);
        Assert.StartsWith("This node is not a swarm manager.", (await GetAsync("/services")).Error.Item2, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Negotiate_no_version_on_a_worker_that_Skep_does_not_serve()
    {
        IsManager = false;
        Engine.Handlers["/_ping"] = static (connection, _, _) =>
            connection.SendAsync("HTTP/1.1 200 OK\r\nApi-Version: 1.51\r\nContent-Length: 2\r\n\r\nOK");

        using HttpResponseMessage ping = await Http.GetAsync(new Uri("/_ping", UriKind.Relative));

        Assert.Equal(["1.47"], ping.Headers.GetValues("Api-Version"));
        Assert.Contains("\"ApiVersion\":\"1.47\"", await Http.GetStringAsync(new Uri("/version", UriKind.Relative)));
    }

    [Fact]
    public async Task Get_empty_lists_or_501_without_an_engine()
    {
        RemoveEngine();

        Assert.Equal(("[]\n", "[]\n"), ((await GetAsync("/containers/json")).Text, (await GetAsync("/images/json")).Text));
        Assert.Empty((await GetAsync("/volumes")).Json["Volumes"]!.AsArray());
        Assert.Equal((501, 501), ((await PostAsync("/containers/create", "{}")).Status, (await GetAsync("/distribution/a/json")).Status));
        Assert.Equal("host-node1", $"{(await GetAsync("/info")).Json["Name"]}");
    }

    [Fact]
    public async Task Get_502_from_a_broken_engine_which_does_not_affect_the_cluster()
    {
        foreach (string path in new[] { "/_ping", "/v1.47/info", "/v1.47/networks", "/containers/json" })
        {
            Engine.Handlers[path] = static (_, _, _) => throw new IOException();
        }

        Assert.Equal(502, (await GetAsync("/containers/json")).Status);
        Assert.True((bool)(await GetAsync("/info")).Json["Swarm"]!["ControlAvailable"]!);
        Assert.Equal(("OK", "[]\n"), ((await GetAsync("/_ping")).Text, (await GetAsync("/networks")).Text));
    }
}
