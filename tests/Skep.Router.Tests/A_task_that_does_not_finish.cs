using System.Net.Sockets;

namespace Skep.Router.Tests;

public sealed class A_task_that_does_not_finish
{
    private readonly TaskCompletionSource _received = new();

    [Fact]
    public async Task Gets_the_time_that_its_route_allows()
    {
        await using RouterFixture router = await RouterFixture.StartAsync();
        await router.AddTaskAsync("a", HangAsync);
        router.SetRoutes(new HttpRoute(RouteOf()) { ResponseTimeout = new() { Seconds = 20 } });

        Task<RawResponse> response = router.GetAsync();
        await _received.Task.WaitAsync(TestTimeout);
        router.Clock.Advance(TimeSpan.FromSeconds(25));

        Assert.Equal(504, (await response.WaitAsync(TestTimeout)).Status);
    }

    [Fact]
    public async Task Loses_a_GET_to_another_task_when_its_node_is_down()
    {
        await using RouterFixture router = await RouterFixture.StartAsync();
        await router.AddTaskAsync("a", HangAsync);
        Task<RawResponse> response = router.GetAsync();
        await _received.Task.WaitAsync(TestTimeout);
        await router.AddTaskAsync("b");

        router.Router.Apply([new() { Key = "a", RouteTask = new() { TaskId = "a", ServiceId = "s1", IsNodeDown = true } }], []);
        router.Clock.Advance(TimeSpan.FromSeconds(1));

        Assert.Equal("b", (await response.WaitAsync(TestTimeout))["Task"]);
    }

    [Fact]
    public async Task Reading_an_upload_still_gets_its_refusal_to_the_client()
    {
        await using RouterFixture router = await RouterFixture.StartAsync();
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        router.AddTask("a", listener.LocalEndpoint);
        using RawClient client = await router.ConnectAsync();
        await client.WriteAsync($"POST / HTTP/1.1\r\nHost: {Site}\r\nContent-Length: 100000000\r\n\r\n{new string('x', 65_536)}");

        using (var task = new RawClient((await listener.AcceptTcpClientAsync()).GetStream()))
        {
            await task.ReadHeadAsync();
            await task.WriteAsync("HTTP/1.1 401 Unauthorized\r\nContent-Length: 2\r\nConnection: close\r\n\r\nno");
        }
        Task<RawResponse> response = client.ReadAsync();
        for (int sent = 0; sent < 100 && !response.IsCompleted; sent++)
        {
            await client.WriteAsync(new string('x', 65_536));
        }

        Assert.Equal((401, "no"), ((await response.WaitAsync(TestTimeout)).Status, (await response).Body));
    }

    private Task HangAsync(HttpContext http)
    {
        _received.TrySetResult();
        return new TaskCompletionSource().Task.WaitAsync(http.RequestAborted);
    }
}
