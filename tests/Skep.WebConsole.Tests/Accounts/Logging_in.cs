using System.Text;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.Extensions.Logging.Abstractions;
using Skep.Access.Accounts;
using Skep.Api;
using Skep.V1;
using static System.Net.HttpStatusCode;

namespace Skep.WebConsole.Tests.Accounts;

public sealed class Logging_in : TestConsole
{
    [Fact]
    public async Task The_first_link_makes_an_administrator_and_ends_all_such_links()
    {
        string link = await LinkAsync(new() { FirstAdministrator = true }), other = await LinkAsync(new() { FirstAdministrator = true });

        (await LogInAsync("ann", "short", link)).Is(BadRequest, "expected 8 to 1024");
        string token = (await LogInAsync("ann", Password, link))["token"];

        (await PostAsync(token, "Audit/List")).IsOk();
        (await LogInAsync("bob", Password, link)).Is(Unauthorized, "has been used");
        (await LogInAsync("bob", Password, other)).Is(Unauthorized, "has been used");
        await Assert.ThrowsAsync<RpcException>(() => LinkAsync(new() { FirstAdministrator = true }));
        Assert.Equal(["ann"], (await Users.List(new(), null!)).Names);
    }

    [Fact]
    public async Task The_first_link_takes_an_existing_user_who_knows_the_password()
    {
        await UserAsync("ann", "viewer");
        string link = await LinkAsync(new() { FirstAdministrator = true });

        (await LogInAsync("ann", "another one", link)).Is(Unauthorized, "is wrong");
        (await PostAsync((await LogInAsync("ann", Password, link))["token"], "Audit/List")).IsOk();
    }

    [Fact]
    public async Task A_link_of_swarmctl_works_once_and_for_an_hour()
    {
        string link = await LinkAsync(new() { Guest = "me@laptop" }), late = await LinkAsync(new() { Guest = "me@laptop" });

        Assert.Single(await Task.WhenAll(LogInAsync(link: link), LogInAsync(link: link)), static reply => reply.Status == OK);
        Time.Now += TimeSpan.FromHours(1);
        (await LogInAsync(link: late)).Is(Unauthorized, "has expired");
    }

    [Fact]
    public async Task A_name_counts_in_any_case_and_an_unknown_one_is_refused_like_a_wrong_password()
    {
        await UserAsync("Kim");

        (await LogInAsync(" kIM ", Password)).IsOk();
        (await LogInAsync("Kim", "wrong")).Is(Unauthorized, "the name or the password is wrong");
        (await LogInAsync("\u212Aim", Password)).Is(Unauthorized, "the name or the password is wrong");
    }

    [Fact]
    public async Task Guessing_is_slowed_down()
    {
        await UserAsync("ann");
        for (int i = 0; i < LoginLimit.MaxPerUser; i++)
        {
            await Assert.ThrowsAsync<RpcException>(
                () => Logins.LogIn(new() { Name = "ANN", Password = "guess", Client = new() { Address = "127.0.0.1" } }, null!));
        }

        (await LogInAsync("ann", Password)).Is(TooManyRequests, "try again in 6 s");
        Time.Now += LoginLimit.UserPause;
        (await LogInAsync("ann", Password)).IsOk();
    }

    [Fact]
    [Slow]
    public async Task A_storm_from_one_address_leaves_room_for_others()
    {
        using var passwords = new Passwords(Time, NullLogger<Passwords>.Instance);
        PasswordHash hash = await passwords.HashAsync(Password);

        Task[] storm = [.. Enumerable.Range(0, 200).Select(i => passwords.CheckAsync($"user{i}", "guess", null, "192.0.2.1"))];
        await passwords.CheckAsync("ann", Password, hash, "192.0.2.2");

        Assert.Equal(600_000, hash.Iterations);
        Assert.Contains(storm, static t => t.Exception?.InnerException is RpcException { StatusCode: StatusCode.ResourceExhausted });
    }

    [Fact]
    public async Task A_session_ends_after_its_lifetime()
    {
        string token = await UserAsync("ann");
        Time.Now += StoredSessions.Lifetime;

        (await PostAsync(token, "People/List")).Is(Unauthorized, "has expired");
    }

    [Fact]
    public async Task A_manager_without_a_leader_serves_the_sessions_that_it_knows_and_calls_no_other_ended()
    {
        string token = await UserAsync("ann");
        HasLeader = false;

        (await PostAsync(token, "People/List")).IsOk();
        (await PostAsync("newer", "People/List")).Is(ServiceUnavailable, "try another");
    }

    [Fact]
    public async Task A_stolen_token_is_useless_in_another_browser_or_at_another_address()
    {
        string token = await UserAsync("ann");
        LogInResponse far =
            await Logins.LogIn(new() { Name = "ann", Password = Password, Client = new() { Address = "192.0.2.1" } }, null!);

        (await PostAsync(token, "People/List", change: static r => r.Headers.Add("User-Agent", "other"))).Is(Unauthorized, "another");
        (await PostAsync(far.Token, "People/List")).Is(Unauthorized, "another address");
        (await PostAsync(token, "People/List")).IsOk();
    }

    [Theory]
    [InlineData("Logins/LogOut", "{}")]
    [InlineData("Logins/ChangePassword", $$"""{"old_password": "{{Password}}", "new_password": "another one"}""")]
    [InlineData("Users/Put", """{"name": "ann", "password": "another one"}""")]
    [InlineData("Users/Remove", """{"name": "ann"}""")]
    public async Task A_session_ends_by(string method, string request)
    {
        string token = await UserAsync("ann");
        await UserAsync("bob");

        (await PostAsync(token, method, request)).IsOk();

        (await PostAsync(token, "People/List")).Is(Unauthorized, "has ended");
    }

    [Fact]
    public async Task Users_change_only_their_own_password_and_need_the_current_one()
    {
        await UserAsync("ann");
        string bob = await UserAsync("bob", "viewer");
        var change = new ChangePasswordRequest { Name = "ann", OldPassword = "wrong", NewPassword = "another one" };

        (await PostAsync(bob, "Logins/ChangePassword", change.ToString())).Is(Forbidden, "current password is wrong");
        change.OldPassword = Password;
        (await PostAsync(bob, "Logins/ChangePassword", change.ToString())).IsOk();

        (await LogInAsync("ann", Password)).IsOk();
        (await LogInAsync("bob", "another one")).IsOk();
    }

    [Fact]
    public async Task A_new_user_inherits_nothing_from_a_removed_one_of_that_name()
    {
        await UserAsync("ann");
        string link = await LinkAsync(new() { User = "ann" });
        await Users.Remove(new() { Name = "ann" }, CallOf.ControlSocket);
        await Users.Put(new() { Name = "ann", Password = Password, IsNew = true }, CallOf.ControlSocket);

        (await LogInAsync("ann", Password)).Is(Forbidden, "has no role");
        (await LogInAsync(link: link)).Is(Unauthorized, "has been used");
    }

    [Fact]
    public async Task Too_many_sessions_of_a_user_end_the_oldest()
    {
        string oldest = await UserAsync("ann"), newest = "";
        for (int i = 0; i < StoredSessions.MaxPerUser; i++)
        {
            Time.Now += TimeSpan.FromSeconds(1);
            newest = (await LogInAsync("ann", Password))["token"];
        }

        (await PostAsync(oldest, "People/List")).Is(Unauthorized, "has ended");
        Assert.Equal($"{StoredSessions.MaxPerUser}", (await PostAsync(newest, "Logins/ListSessions"))["total"]);
    }

    [Fact]
    public async Task The_store_holds_no_password_token_or_link()
    {
        string token = await UserAsync("ann"), link = await LinkAsync(new() { Guest = "me" });
        (await PostAsync(token, "Users/Put", $$"""{"name": "bob", "password": "{{Password}}", "is_new": true}""")).IsOk();

        string stored = Encoding.Latin1.GetString(Store.TakeSnapshot().ToByteArray());

        Assert.All([Password, token, link], secret => Assert.DoesNotContain(secret, stored, StringComparison.Ordinal));
    }

    private async Task<string> LinkAsync(MakeLinkRequest purpose) =>
        (await Logins.MakeLink(purpose, CallOf.ControlSocket)).Link;
}
