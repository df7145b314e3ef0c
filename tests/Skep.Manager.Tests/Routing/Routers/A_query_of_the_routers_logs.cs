using Google.Protobuf.WellKnownTypes;
using Skep.Manager.Routing.Routers;
using Skep.V1;

namespace Skep.Manager.Tests.Routing.Routers;

public sealed class A_query_of_the_routers_logs
{
    [Fact]
    public async Task Returns_printable_requests_and_names_a_router_that_stays_silent()
    {
        await using var cluster = new RouterCluster();
        await cluster.LeadAsync();
        RouterStream manager = await cluster.ConnectAsync("m1");
        await cluster.ConnectAsync("w1");

        Task<RouteLogsResponse> query = cluster.Hub.CollectAsync(new() { Host = "a.test" }, TestContext.Current.CancellationToken);
        ulong id = (await cluster.ApplyAsync(manager))[^1].LogQueries.Single().Id;
        var request = new LoggedRequest { Time = cluster.Time.GetUtcNow().ToTimestamp(), Target = "/\e[2J" };
        cluster.Hub.Receive(manager, new() { LogResults = { new RequestLogResult { Id = id, Requests = { request } } } });
        cluster.Time.Advance(TimeSpan.FromSeconds(3));

        Assert.Equal("/ [2J", Assert.Single((await query).Requests).Target);
        Assert.Contains("w1", Assert.Single((await query).SilentRouters));
    }
}
