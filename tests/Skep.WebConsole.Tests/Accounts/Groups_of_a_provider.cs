using Docker.Swarmkit.V1;
using Skep.Access.Tests.Support;
using Skep.Api;
using Skep.V1;
using Skep.WebConsole.OpenId;
using Skep.WebConsole.Tests.Support;

namespace Skep.WebConsole.Tests.Accounts;

/// <summary>Like Entra ID and Authentik, the provider does not mark addresses as verified.</summary>
public sealed class Groups_of_a_provider : ConsoleWithProvider
{
    private const string Name = "o'neil@example.com";

    private static readonly string[] Mapped = ["all:viewer", "CN=devs,OU=x:operator+shell:team=shop", "urn:leads:viewer+secrets:team=shop"];

    [Fact]
    public async Task Create_the_user_with_only_their_roles_and_take_them_away_again()
    {
        Assert.StartsWith("#link=", await LogInWithAsync(Name, "unmapped", "CN=devs,OU=x", "urn:leads"));
        Assert.Equal("operator+shell+secrets for team=shop", await RolesAsync(Name));

        Assert.Matches("^#refused=.*--console-openid-role", await LogInWithAsync(Name, "unmapped"));
        Assert.Equal("no role", await RolesAsync(Name));
    }

    [Fact]
    public async Task Create_nobody_without_a_role()
    {
        Assert.Matches("^#refused=.*has no role", await LogInWithAsync(Name));
        Assert.Null(await RolesAsync(Name));
    }

    [Fact]
    public async Task Take_over_a_local_user_only_after_an_administrator_has_allowed_it()
    {
        Assert.Matches("^#refused=.*is a local user.*swarmctl user openid", await LogInWithAsync("ANN@example.com", "all"));

        await People.AllowOpenId(new() { Name = "ann@example.com" }, CallOf.ControlSocket);
        Assert.StartsWith("#link=", await LogInWithAsync("ANN@example.com", "all"));
        Assert.Equal("administrator+shell", await RolesAsync("ann@example.com"));
    }

    [Fact]
    public async Task That_do_not_fit_in_the_token_remove_no_role()
    {
        await LogInWithAsync(Name, "all");
        Claims["_claim_names"] = new Dictionary<string, object> { ["groups"] = "src1" };
        Assert.Matches("^#refused=.*too many groups", await LogInWithAsync(Name));
        Assert.Equal("viewer", await RolesAsync(Name));
    }

    [Theory]
    [InlineData("devs")]
    [InlineData("devs:root")]
    [InlineData("devs:operator:team")]
    [InlineData("all:viewer,admins:administrator")]
    public void Are_not_mapped_by(string text) => Assert.Null(GroupRole.Parse(text));

    protected override OpenIdOptions Configure(OpenIdOptions options) =>
        options with { TrustsEmail = true, Roles = [.. Mapped.Select(static text => GroupRole.Parse(text)!)] };

    private Task<string> LogInWithAsync(string email, params string[] groups)
    {
        (Claims["email"], Claims["email_verified"], Claims["groups"]) = (email, false, groups);
        return OutcomeAsync();
    }

    private async Task<string?> RolesAsync(string name) =>
        (await People.List(new() { Search = name }, CallOf.ControlSocket)).People.Select(GrantText.Of).SingleOrDefault();
}
