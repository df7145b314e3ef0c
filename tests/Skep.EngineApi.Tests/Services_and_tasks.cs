using System.Text.Json;
using System.Text.Json.Nodes;
using Docker.Swarmkit.V1;
using Google.Protobuf;
using Skep.Specs;
using Skep.TestObjects;

namespace Skep.EngineApi.Tests;

public sealed class Services_and_tasks : TestApi
{
    private const string Web = """{"Name":"web","TaskTemplate":{"ContainerSpec":{"Image":"a"}}}""";

    [Fact]
    public async Task Are_created_with_networks_by_name_and_deployed_again_without_a_change()
    {
        string network = $"{(await PostAsync("/networks/create", """{"Name":"front","Driver":"overlay"}""")).Json["Id"]}";
        const string Spec = """
            {"Name":"web","Labels":{"a":"b"},"TaskTemplate":{"ContainerSpec":{"Image":"redis:7"},"Networks":[{"Target":"front"}]},
             "EndpointSpec":{"Ports":[{"TargetPort":80,"PublishedPort":8090}]}}
            """;

        Reply created = await PostAsync("/v1.41/services/create", Spec);
        Service first = Stored<Service>("web");
        Reply again = await PostAsync($"/services/web/update?version={first.Meta.Version.Index}&rollback=none&registryAuthFrom=spec", Spec);

        Assert.Equal((201, first.Id, 200), (created.Status, $"{created.Json["ID"]}", again.Status));
        Assert.Equal(network, first.Spec.Task.Networks[0].Target);
        Assert.Equal(first.Spec, Stored<Service>("web").Spec);
        Assert.Equal("""{"a":"b"}""", (await GetAsync("/services/web")).Json["Spec"]!["Labels"]!.ToJsonString());
    }

    [Fact]
    public async Task Keep_their_registry_login_until_a_request_has_another_and_never_show_it()
    {
        await PostAsync("/services/create", Web, login: "first-login");

        Assert.Equal("first-login", await LoginAfterAsync(""));
        Assert.Equal("second-login", await LoginAfterAsync("", "second-login"));
        Assert.Equal("first-login", await LoginAfterAsync("registryAuthFrom=previous-spec"));
        Assert.DoesNotContain("-login", (await GetAsync("/services")).Text, StringComparison.Ordinal);

        async Task<string> LoginAfterAsync(string query, string? login = null)
        {
            _ = (await UpdateAsync("/services/web", static _ => { }, query, login)).Json;
            return Stored<Service>("web").Spec.Task.Container.PullOptions.RegistryAuth;
        }
    }

    [Fact]
    public async Task Are_rolled_back_whatever_the_body_is()
    {
        Service first = await CreateServiceAsync("web");
        await UpdateAsync("/services/web", static spec => spec["TaskTemplate"]!["ContainerSpec"]!["Image"] = "other");

        await UpdateAsync("/services/web", static spec => spec["Mode"] = "invalid", "rollback=previous");

        Assert.Equal(first.Spec, Stored<Service>("web").Spec);
        Assert.Equal("rollback_started", $"{(await GetAsync("/services/web")).Json["UpdateStatus"]!["State"]}");
    }

    [Fact]
    public async Task Of_processes_look_like_containers_and_can_be_scaled_but_not_given_an_image()
    {
        Service first = await CreateServiceAsync(
            "job", static s => s.Task.Generic = ProcessRuntime.Pack(new() { Command = { "/bin/true" } }));

        Reply scaled = await UpdateAsync("/services/job?insertDefaults=true", static spec => spec["Mode"]!["Replicated"]!["Replicas"] = 3);
        Reply changed = await UpdateAsync("/services/job", static spec => spec["TaskTemplate"]!["ContainerSpec"]!["Image"] = "redis");

        Assert.Equal(["process"], (await GetAsync("/services")).Each("Spec.TaskTemplate.ContainerSpec.Image"));
        ServiceSpec stored = Stored<Service>("job").Spec;
        Assert.Equal((200, 3UL, first.Spec.Task), (scaled.Status, stored.Replicated.Replicas, stored.Task));
        Assert.Equal((400, "service job runs processes; change its command, environment and mounts with swarmctl"), changed.Error);
    }

    [Fact]
    public async Task Are_found_by_ID_name_or_prefix_of_the_ID()
    {
        Service web = await CreateServiceAsync("web");
        await AddAsync(A.Task("abc1"));
        await AddAsync(A.Task("abc2"));

        foreach (string key in new[] { web.Id, web.Id[..12], "web", "WEB" })
        {
            Assert.Equal(web.Id, $"{(await GetAsync($"/services/{key}")).Json["ID"]}");
        }
        Assert.Equal((404, "service we-b not found"), (await GetAsync("/services/we-b")).Error);
        Assert.Equal((400, "task abc is ambiguous (2 matches found)"), (await GetAsync("/tasks/abc")).Error);
    }

    [Fact]
    public async Task Are_filtered_in_both_forms()
    {
        Service web = await CreateServiceAsync("web", static s => s.Annotations.Labels["stack"] = "shop");
        await CreateServiceAsync("agent", static s => s.Global = new());
        await AddAsync(A.Task("t1", web.Id, Self, TaskState.Running).With(t => t.ServiceAnnotations = web.Spec.Annotations));
        await AddAsync(A.Task("t2", "other").With(static t => t.DesiredState = TaskState.Shutdown));

        Assert.Equal(["web"], (await GetAsync($"/services?{Filter("""{"label":{"stack=shop":true}}""")}")).Each("Spec.Name"));
        Assert.Equal(["agent"], (await GetAsync($"/services?{Filter("""{"mode":["global"]}""")}")).Each("Spec.Name"));
        Assert.Equal(["1"], (await GetAsync($"/services?status=true&{Filter("""{"name":["w"]}""")}")).Each("ServiceStatus.RunningTasks"));
        foreach ((string key, string value) in new[] { ("service", "web"), ("node", "host-node1"), ("label", "stack") })
        {
            Assert.Equal(["t1"], (await GetAsync($"/tasks?{Filter($$"""{"{{key}}":["{{value}}"]}""")}")).Each("ID"));
        }
        Assert.Equal(["t2"], (await GetAsync($"/tasks?{Filter("""{"desired-state":["shutdown"]}""")}")).Each("ID"));
        Assert.Equal("[]\n", (await GetAsync($"/services?{Filter("""{"name":["x"]}""")}")).Text);
    }

    [Theory]
    [InlineData("GET", "/services?filters={\"foo\":[]}", null, 400, "invalid filter 'foo'")]
    [InlineData("GET", "/services?filters=[", null, 400, "invalid filter: expected JSON")]
    [InlineData("GET", "/tasks?filters={\"desired-state\":[\"x\"]}", null, 400, "invalid desired-state filter: 'x'")]
    [InlineData("GET", "/v1.99/services", null, 400, "client version 1.99 is too new. Maximum supported API version is 1.47")]
    [InlineData("GET", "/v1.11/services", null, 400, "client version 1.11 is too old")]
    [InlineData("GET", "/services/web/logs", null, 400, "you must choose at least one stream")]
    [InlineData("PUT", "/services/web", null, 404, "page not found")]
    [InlineData("POST", "/services/create", "", 400, "the request has no body")]
    [InlineData("POST", "/services/create", Web, 409, "already exists")]
    [InlineData("POST", "/services/create", """{"TaskTemplate":{"Networks":[{"Target":"no"}]}}""", 404, "network no not found")]
    [InlineData("POST", "/services/create", """{"TaskTemplate":{"Runtime":"plugin"}}""", 501, "plugins cannot run as services")]
    [InlineData("POST", "/services/web/update", "{}", 400, "invalid service version ''")]
    [InlineData("POST", "/services/web/update?version=1", Web, 500, "out of sequence")]
    public async Task Get_Dockers_status_codes(string method, string path, string? body, int status, string message)
    {
        await CreateServiceAsync("web");

        (int actual, string text) = (await SendAsync(method, path, body)).Error;

        Assert.Contains(message, text, StringComparison.Ordinal);
        Assert.Equal(status, actual);
    }

    [Fact]
    public async Task Have_limits_on_the_body_and_on_filters()
    {
        Assert.Equal(413, (await PostAsync("/services/create", new string(' ', (4 * 1024 * 1024) + 1))).Status);
        Assert.Equal(200, (await WithIdsAsync(1_000, 25)).Status);
        Assert.Equal((400, "invalid filter: it has more than 1000 values"), (await WithIdsAsync(1_001, 25)).Error);
        Assert.Equal(400, (await WithIdsAsync(1, 70_000)).Status);

        Task<Reply> WithIdsAsync(int count, int length)
        {
            string ids = string.Join(',', Enumerable.Repeat($"\"{new string('a', length)}\"", count));
            return GetAsync($"/services?{Filter($"{{\"id\":[{ids}]}}")}");
        }
    }

    [Fact]
    public async Task Have_the_form_that_Docker_gives_a_task()
    {
        await AddAsync(A.Task("t1", "s1", Self, TaskState.Running).AttachedTo(A.Overlay("front")).With(static t =>
        {
            t.Slot = 2;
            t.Status.Timestamp = new() { Seconds = 10, Nanos = 500_000_000 };
            t.Status.Container = new() { ContainerId = "c1", Pid = 7 };
            t.Networks[0].Addresses.Add(["10.0.1.3/24", "invalid"]);
        }));

        JsonObject task = (await GetAsync("/tasks/t1")).Json.AsObject();
        Array.ForEach(["Version", "CreatedAt", "UpdatedAt"], name => Assert.True(task.Remove(name)));

        Assert.Equal(
            JsonNode.Parse("""
                {"ID":"t1","Labels":{},"Spec":{"ContainerSpec":{"Image":"redis","Isolation":"default"},"ForceUpdate":0},"ServiceID":"s1",
                 "Slot":2,"NodeID":"node1","Status":{"Timestamp":"1970-01-01T00:00:10.5Z","State":"running",
                 "ContainerStatus":{"ContainerID":"c1","PID":7,"ExitCode":0},"PortStatus":{}},"DesiredState":"running",
                 "NetworksAttachments":[{"Network":{"ID":"front","Version":{},"CreatedAt":"0001-01-01T00:00:00Z",
                 "UpdatedAt":"0001-01-01T00:00:00Z","Spec":{"Name":"front","Labels":{},"Scope":"swarm"},"DriverState":{"Name":"overlay"},
                 "IPAMOptions":{"Driver":{},"Configs":[{"Subnet":"10.0.1.0/24","Gateway":"10.0.1.1"}]}},"Addresses":["10.0.1.3/24"]}]}
                """)!.ToJsonString(),
            task.ToJsonString());
    }

    [Fact]
    [Slow]
    public async Task Are_listed_in_a_cluster_of_150_000_tasks()
    {
        const int Count = 150_000;
        await Store.BatchAsync(Enumerable.Range(0, Count), static (tx, i) => tx.Create(A.Task($"{i:D25}", $"service{i % 1000}")));

        await using Stream list = await Http.GetStreamAsync(new Uri("/tasks", UriKind.Relative));

        Assert.Equal(Count, await JsonSerializer.DeserializeAsyncEnumerable<JsonElement>(list).CountAsync());
    }

    [Fact]
    public async Task Have_logs_with_a_frame_for_each_line_and_one_for_an_error()
    {
        Service web = await CreateServiceAsync("web");
        Logs.Lines.Add(new()
        {
            Context = new() { NodeId = "n", ServiceId = "s", TaskId = "t" },
            Timestamp = new() { Seconds = 1 },
            Stream = LogStream.Stderr,
            Data = ByteString.CopyFromUtf8("hi\n"),
            Attrs = { new LogAttr { Key = "a", Value = "b,c" } },
        });
        Logs.Failure = "node down";

        Reply logs = await GetAsync("/services/web/logs?stderr=true&timestamps=1&details=1&tail=5&since=3.25");

        const string Line = "1970-01-01T00:00:01.000000000Z a=b%2Cc,com.docker.swarm.node.id=n,com.docker.swarm.service.id=s,"
            + "com.docker.swarm.task.id=t hi\n";
        const string Error = "Error grabbing logs: node down\n";
        Assert.Equal($"\u0002\0\0\0\0\0\0{(char)Line.Length}{Line}\u0003\0\0\0\0\0\0{(char)Error.Length}{Error}", logs.Text);
        Assert.Equal(web.Id, Assert.Single(Logs.Request!.Selector.ServiceIds));
        Assert.Equal(
            new() { Streams = { LogStream.Stderr }, Tail = -6, Since = new() { Seconds = 3, Nanos = 250_000_000 } }, Logs.Request.Options);
    }

    [Fact]
    public async Task Have_logs_without_frames_if_they_have_a_terminal()
    {
        await CreateServiceAsync("web", static s => s.Task.Container.Tty = true);
        Logs.Lines.Add(new() { Data = ByteString.CopyFromUtf8("hi\r\n") });

        Assert.Equal("hi\r\n", (await GetAsync("/services/web/logs?stdout=1")).Text);
    }
}
