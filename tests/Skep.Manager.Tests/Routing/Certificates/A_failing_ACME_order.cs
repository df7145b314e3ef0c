using System.Net;
using System.Security.Cryptography;
using Grpc.Core;
using Skep.Manager.Routing.Acme;
using Skep.Manager.Routing.Certificates;
using Skep.V1;
using static Skep.Manager.Tests.Routing.Certificates.ScriptedAuthority;

namespace Skep.Manager.Tests.Routing.Certificates;

public sealed class A_failing_ACME_order : SimulatedLeader
{
    [Fact]
    public async Task Keeps_the_old_certificate_and_succeeds_within_minutes_of_the_end_of_an_outage()
    {
        await ShopWithAcmeAsync();
        await RunAsync(days: 59);
        SiteCertificate? old = Served();
        Authority.Intercept = static (_, _) => throw new HttpRequestException("Connection refused");

        await RunAsync(days: 2);
        Assert.Equal(old, Served());
        AssertReported("unavailable", "is unavailable (Connection refused)");

        Authority.Intercept = static (_, _) => null;
        await RunAsync(minutes: 5, seconds: 10);
        Assert.NotEqual(old, Served());
        Assert.Equal("", Status().Problem);
    }

    [Fact]
    public async Task Reports_a_refused_request_for_the_validation()
    {
        Authority.Intercept = static (path, _) =>
            path.EndsWith("/challenge", StringComparison.Ordinal) ? Task.FromResult(Problem(400, "malformed", "not today")) : null;
        await ShopWithAcmeAsync();
        await RunAsync(seconds: 1);

        AssertReported("refused", "not today");
    }

    [Fact]
    public async Task Times_out_if_the_authority_hangs()
    {
        Authority.Intercept = (_, ct) =>
        {
            Time.Advance(AcmeTransport.RequestTimeout);
            return new TaskCompletionSource<HttpResponseMessage>().Task.WaitAsync(ct);
        };
        await ShopWithAcmeAsync();
        await RunAsync(seconds: 1);

        AssertReported("unavailable", "no response within 20 s");
    }

    [Theory]
    [InlineData("dns", "dns", "does not resolve")]
    [InlineData("unauthorized", "dns", "points to another server")]
    [InlineData("connection", "connection", "open port 80")]
    [InlineData("caa", "refused", "CAA records")]
    public async Task Explains_a_failed_validation_and_stays_below_five_per_hour(string type, string reason, string text)
    {
        Authority.ValidationError = type;
        await ShopWithAcmeAsync();

        for (int i = 0; i < 6; i++)
        {
            await RunAsync(minutes: 10);
            await StepDownAsync();
        }

        Assert.Equal(4, Authority.Validations.Count);
        AssertReported(reason, text);
        Assert.Empty(Store.Read(SiteCertificateView.Challenges));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Is_repeated_at_once_on_request_and_after_a_change_of_the_settings(bool isRequested)
    {
        Authority.ValidationError = "dns";
        await ShopWithAcmeAsync();
        await RunAsync(minutes: 30);
        Authority.ValidationError = null;

        await (isRequested ? RenewAsync() : Store.SetAsync(static s => s.AcmeEmail = "b@example.com"));
        await RunAsync(seconds: 10);

        Assert.NotNull(Served());
    }

    [Fact]
    public async Task Is_forgotten_when_its_route_is_removed()
    {
        Authority.ValidationError = "dns";
        await ShopWithAcmeAsync();
        await RunAsync(seconds: 10);

        await Store.RemoveServiceAsync("shop");
        await RunAsync(minutes: 2);

        Assert.Single(Authority.Validations);
        Assert.Empty(Store.Read(StoredCertificates.Orders.All));
    }

    [Fact]
    public async Task Waits_as_long_as_a_rate_limit_says_whatever_the_user_does()
    {
        HttpResponseMessage limit = Problem(429, "rateLimited", "too many certificates");
        limit.Headers.RetryAfter = new(TimeSpan.FromHours(30));
        RespondAt("/place", () => limit);
        await ShopWithAcmeAsync();
        await RunAsync(seconds: 1);
        Authority.Intercept = static (_, _) => null;
        Authority.Requests.Clear();

        AssertReported("rate_limited", "too many certificates");
        Assert.Equal(StatusCode.FailedPrecondition, (await Assert.ThrowsAsync<RpcException>(() => RenewAsync())).StatusCode);
        await Store.SetAsync(static s => s.AcmeEmail = "b@example.com");
        await RunAsync(minutes: (30 * 60) - 1);
        Assert.Empty(Authority.Requests);

        await RunAsync(minutes: 2);
        Assert.NotNull(Served());
    }

    [Fact]
    public async Task Shows_a_refusal_with_its_subproblems_in_bounded_printable_text()
    {
        RespondAt("/place", static () => Json(400, new
        {
            type = "urn:ietf:params:acme:error:compound",
            detail = "two\u001b[2J\nlines\u202e",
            subproblems = (object[])[new { type = "urn:ietf:params:acme:error:rejectedIdentifier", detail = new string('x', 50_000) }],
        }));
        await ShopWithAcmeAsync();
        await RunAsync(seconds: 1);

        AssertReported("refused", "(two [2J lines ; xxx");
        Assert.Contains("use another host", Status().Problem);
        Assert.InRange(Status().Problem.Length, 400, 700);
    }

    [Theory]
    [InlineData("/directory", "<html>", "not an ACME directory")]
    [InlineData("/directory", """{"newNonce":"http://ca.invalid/nonce"}""", "expected an https URL for newNonce")]
    [InlineData("/nonce", "", "no Replay-Nonce")]
    [InlineData("/new", "{}", "expected an https URL for the account")]
    [InlineData("/order/0", """{"status":"\ud800"}""", "no known status")]
    [InlineData("/order/0", """{"status":"pending","authorizations":7}""", "expected an https URL for the authorization")]
    [InlineData("/order/0/authorization", """{"status":"pending","challenges":[{"type":"http-01","token":"../x"}]}""", "token")]
    [InlineData("/order/0/certificate", null, "too large")]
    public async Task Names_what_is_wrong_with_a_response(string path, string? body, string text)
    {
        RespondAt(path, () => new() { Content = new StringContent(body ?? new string('x', AcmeTransport.MaxResponseBytes + 1)) });
        await ShopWithAcmeAsync();
        await RunAsync(seconds: 30);

        AssertReported("unavailable", text);
    }

    [Theory]
    [InlineData("http://ca.invalid/directory", "expected an https URL for a redirect", 1)]
    [InlineData("https://ca.invalid/directory", "HTTP status 302", 4)]
    public async Task Follows_only_a_few_redirects_and_only_to_https(string target, string text, int requests)
    {
        RespondAt("/directory", () => new(HttpStatusCode.Redirect) { Headers = { Location = new(target) } });
        await ShopWithAcmeAsync();
        await RunAsync(seconds: 1);

        AssertReported("unavailable", text);
        Assert.Equal(requests, Authority.Requests.Count);
    }

    [Fact]
    public async Task Gives_up_on_an_authority_that_rejects_every_nonce()
    {
        Authority.RejectsNonce = static () => true;
        await ShopWithAcmeAsync();
        await RunAsync(seconds: 1);

        Assert.Equal(10, Authority.Requests.Count(static r => r.Path == "/new"));
        AssertReported("unavailable", "is unavailable");
    }

    [Theory]
    [InlineData("key", "no certificate that matches the private key")]
    [InlineData("host", "for another host")]
    [InlineData("time", "that expired")]
    public async Task Stores_no_certificate_that_cannot_be_served(string wrong, string text)
    {
        using ECDsa other = TestCa.NewKey();
        Authority.Sign = (key, host) => TestCa.Sign(
            wrong == "key" ? new(other) : key,
            Now.AddDays(wrong == "time" ? -2 : 0),
            TimeSpan.FromDays(1),
            wrong == "host" ? "a.org" : host);
        await ShopWithAcmeAsync();
        await RunAsync(seconds: 30);

        Assert.Null(Served());
        AssertReported("refused", text);
    }

    private void RespondAt(string path, Func<HttpResponseMessage> response) =>
        Authority.Intercept = (requested, _) => requested == path ? Task.FromResult(response()) : null;

    private void AssertReported(string reason, string text)
    {
        Assert.Contains(text, Status().Problem);
        Assert.Contains(Warnings, line => line.Contains(Shop) && line.Contains(text));
        Assert.Equal([reason], Context.Counts.Failed.Where(static f => f.Value > 0).Select(static f => f.Key));
        Assert.True(Status().NextOrderAt.ToDateTimeOffset() >= Now);
    }
}
