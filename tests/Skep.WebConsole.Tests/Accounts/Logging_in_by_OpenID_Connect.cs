using System.Security.Cryptography;
using Docker.Swarmkit.V1;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;
using Skep.WebConsole.Tests.Support;

namespace Skep.WebConsole.Tests.Accounts;

public sealed class Logging_in_by_OpenID_Connect : ConsoleWithProvider
{
    [Fact]
    public async Task Gives_a_session_of_the_user_whom_the_provider_names()
    {
        Reply login = await LogInAsync(link: (await OutcomeAsync())["#link=".Length..]);

        Assert.Equal("ann@example.com", (string?)login.Body["session"]?["name"]);
    }

    [Theory]
    [InlineData("aud", "another client", "is not valid")]
    [InlineData("iss", "https://another.test", "is not valid")]
    [InlineData("exp", 1_000_000, "is not valid")]
    [InlineData("nonce", "replayed", "belongs to another login")]
    [InlineData("azp", "another client", "belongs to another login")]
    [InlineData("email_verified", false, "has not verified.*--console-openid-trust-email")]
    [InlineData("email", "", "sent no claim 'email'")]
    [InlineData("email", "bob@example.com", "bob@example.com has no role")]
    public async Task Refuses_a_token_with(string claim, object value, string reason)
    {
        Claims[claim] = value;

        Assert.Matches($"^#refused=.*{reason}", await OutcomeAsync());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Refuses_a_token_that_the_provider_has_not_signed(bool hasSignature)
    {
        Signer = hasSignature ? NewKey() : null;

        Assert.Matches("^#refused=.*is not valid", await OutcomeAsync());
    }

    [Fact]
    public async Task Refuses_a_login_that_another_browser_began()
    {
        State = "theirs";

        Assert.Matches("^#refused=.*was not started in this browser", await OutcomeAsync());
    }

    [Fact]
    public async Task Asks_userinfo_whether_the_same_address_is_verified_as_Okta_needs()
    {
        Claims.Remove("email_verified");
        (Info["email"], Info["email_verified"]) = ("other@example.com", true);
        Assert.Matches("^#refused=.*has not verified", await OutcomeAsync());
        Info["email"] = Claims["email"];
        Assert.StartsWith("#link=", await OutcomeAsync());
    }

    [Fact]
    public async Task Posts_the_client_secret_to_a_provider_that_takes_it_only_so()
    {
        AuthMethod = "client_secret_post";
        Assert.StartsWith("#link=", await OutcomeAsync());
    }

    [Fact]
    public async Task Says_what_to_change_about_HS256()
    {
        Signer = new SymmetricSecurityKey(new byte[32]);
        Assert.Matches("^#refused=.*RSA or EC signing key", await OutcomeAsync());
    }

    [Fact]
    public async Task Binds_the_user_to_the_subject_and_not_to_the_address()
    {
        Assert.StartsWith("#link=", await OutcomeAsync());
        Claims["email"] = "married@example.com";
        Assert.Equal("ann@example.com", (string?)(await LogInAsync(link: (await OutcomeAsync())[6..])).Body["session"]?["name"]);

        (Claims["email"], Claims["sub"]) = ("ann@example.com", "successor");
        Assert.Matches("^#refused=.*belongs to another account", await OutcomeAsync());
    }
}
