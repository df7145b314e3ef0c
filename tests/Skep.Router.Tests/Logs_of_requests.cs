namespace Skep.Router.Tests;

public sealed class Logs_of_requests : IDisposable
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("skep-access-");

    public void Dispose() => _directory.Delete(recursive: true);

    [Fact]
    public async Task Have_one_line_that_a_client_cannot_forge_and_survive_a_rotation()
    {
        string path = Path.Combine(_directory.FullName, "access.log");
        await using RouterFixture router = await RouterFixture.StartAsync(accessLog: path);
        await router.AddTaskAsync();

        await router.GetAsync("/a", Site, "User-Agent: x\" 401", "X-Forwarded-For: 192.0.2.7");
        await Poll.UntilAsync(() => File.Exists(path) && File.ReadAllText(path).EndsWith('\n'));
        Assert.Matches(
            """^127\.0\.0\.1 - - \[.*\] "GET /a HTTP/1.1" 200 0 "-" "x\\x22 401" "shop.test" "web.a" \d+ms\n$""", File.ReadAllText(path));

        File.Move(path, path + ".1");
        await router.GetAsync("/b", "unknown.test");
        await Poll.UntilAsync(() => File.Exists(path) && File.ReadAllText(path).Contains("\"GET /b HTTP/1.1\" 404"));
    }

    [Fact]
    public async Task That_cannot_be_written_are_reported_and_stop_no_request()
    {
        await using RouterFixture router = await RouterFixture.StartAsync(accessLog: "/dev/full");
        await router.AddTaskAsync();

        Assert.Equal(200, (await router.GetAsync()).Status);
        await Poll.UntilAsync(() => router.Router.TakeReport().Problems.Any(static problem => problem.Contains("cannot be written")));
    }

    [Fact]
    public async Task In_memory_are_found_only_for_the_given_services_and_host()
    {
        await using RouterFixture router = await RouterFixture.WithTaskAsync(RouteOf(), RouteOf("other.test"));
        await router.GetAsync("/b", "other.test");
        await router.GetAsync("/a");

        await Poll.UntilAsync(() => router.Router.Find(new() { ServiceIds = { "s1" } }).Requests.Count == 2);
        Assert.Equal("/a", Assert.Single(router.Router.Find(new() { Host = Site, ServiceIds = { "s1" } }).Requests).Target);
        Assert.Empty(router.Router.Find(new() { Host = Site, ServiceIds = { "s2" } }).Requests);
    }
}
