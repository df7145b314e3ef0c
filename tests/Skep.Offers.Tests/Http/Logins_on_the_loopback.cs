namespace Skep.Offers.Tests.Http;

/// <summary>The users "a" and "b" are operators for the roles of their names.</summary>
public sealed class Logins_on_the_loopback() : ServedCluster(asksForLogins: false)
{
    private const string Id = """ "framework_id":{"value":"m-0000"} """;

    [Theory]
    [InlineData(Scheduler, """{"type":"SUBSCRIBE","subscribe":{"framework_info":{"user":"daemon","name":"n"}}}""")]
    [InlineData("/api/v1", """{"type":"GET_STATE"}""")]
    [InlineData("/api/v1", """{"type":"SUBSCRIBE"}""")]
    [InlineData("/master/state", null)]
    public async Task Are_required_once_a_user_has_a_role_below_administrator(string path, string? body)
    {
        Assert.Equal((200, 200), (await StatusAsync(path, body), await StatusAsync(path, body, "any:thing")));

        HasRestrictedUsers = true;

        using HttpResponseMessage refusal = await SendAsync(path, body);
        Assert.Equal(401, (int)refusal.StatusCode);
        Assert.Matches("a role below administrator.*swarmctl user add", await refusal.Content.ReadAsStringAsync());
        Assert.Equal((401, 200), (await StatusAsync(path, body, "any:thing"), await StatusAsync(path, body, "root")));
    }

    [Fact]
    public async Task Then_limit_a_framework_to_the_roles_of_its_user()
    {
        HasRestrictedUsers = true;

        Assert.Equal(200, await StatusAsync(Scheduler, SubscribeCall(""","role":"a" """), "a"));
        Assert.Equal(401, await StatusAsync(Scheduler, SubscribeCall(""","role":"b" """), "a"));
    }

    [Fact]
    public async Task Are_required_at_once_of_a_framework_that_is_subscribed()
    {
        Subscription framework = await LaunchAsync("a");

        HasRestrictedUsers = true;

        Assert.Equal(401, await StatusAsync(Scheduler, """{"type":"REVIVE",""" + Id + "}", change: framework.Sign));
    }

    [Fact]
    public async Task Let_an_operator_of_the_cluster_continue_a_framework_that_had_none()
    {
        await LaunchAsync("a");
        HasRestrictedUsers = true;

        await (await SubscribeAsync(Scheduler, Again(), "a")).NextAsync("ERROR");
        await (await SubscribeAsync(Scheduler, Again(), "root")).NextAsync("SUBSCRIBED");

        Assert.Single((await JsonAsync("/tasks", login: "root"))["tasks"]!.AsArray());
    }

    [Fact]
    public async Task Let_a_framework_continue_as_its_principal_and_later_without_one()
    {
        const string Principal = ""","principal":"a" """;
        await SubscribeAsync(Scheduler, SubscribeCall(""","role":"a" """ + Principal));

        HasRestrictedUsers = true;
        Subscription loggedIn = await SubscribeAsync(Scheduler, Again(Principal), "a");
        await loggedIn.NextAsync("SUBSCRIBED");
        Assert.Equal(400, await StatusAsync(Scheduler, """{"type":"REVIVE",""" + Id + "}", "root", loggedIn.Sign));

        HasRestrictedUsers = false;
        Assert.Equal(202, await StatusAsync(Scheduler, """{"type":"REVIVE",""" + Id + "}", "a", loggedIn.Sign));
    }

    private static string Again(string fields = "") =>
        "{" + Id + "," + SubscribeCall(""","role":"a","id":{"value":"m-0000"}""" + fields)[1..];
}
