using System.Security.Cryptography.X509Certificates;
using Grpc.Core;
using Skep.Manager.Routing.Certificates;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Tests.Routing.Certificates;

public sealed class Certificates_from_ACME : SimulatedLeader
{
    [Fact]
    public async Task Are_not_ordered_before_the_settings_name_an_authority()
    {
        await Store.RouteAsync("shop", Shop);
        await RunAsync(days: 1);

        Assert.Empty(Authority.Requests);
        Assert.Contains("--acme-directory", Status().Problem);
        Assert.Equal(StatusCode.FailedPrecondition, (await Assert.ThrowsAsync<RpcException>(() => RenewAsync())).StatusCode);
    }

    [Fact]
    public async Task Are_ordered_for_public_hosts_and_the_console_whose_key_routers_do_not_get()
    {
        await TurnOnAcmeAsync();
        await Store.SetAsync(static s => s.ConsoleHost = "console.example.com");
        await Store.RouteAsync("shop", $"{Shop} *.example.org shop.internal");
        await RunAsync(seconds: 10);

        Assert.Equal(["console.example.com", Shop], Authority.Issuances.Select(static i => i.Host).Order());
        Assert.Equal([Shop, "shop.internal"], Store.Read(SiteCertificateView.ForRouters).Select(static c => c.Host).Order());
        Assert.Equal("console.example.com", Store.Read(SiteCertificateView.ForConsole)?.Host);
        using var leaf = X509Certificate2.CreateFromPem(Served()!.Chain, Served()!.Key);
        Assert.EndsWith(TestCa.RootPem, Served()!.Chain);
        Assert.Equal(("Test CA", leaf.SerialNumber, "", ""), (Status().Issuer, Status().Serial, Status().Progress, Status().Problem));
        Assert.Contains("wildcard", Status("*.example.org").Problem);
        Assert.Empty(Store.Read(SiteCertificateView.Challenges));
    }

    [Fact]
    public async Task Announce_each_change_to_the_routers()
    {
        await ShopWithAcmeAsync();
        using StoreSubscription commits = Store.Subscribe();
        await RunAsync(seconds: 10);

        int announced = 0;
        while (commits.Commits.TryRead(out StoreCommit? commit))
        {
            announced += commit.Changes.Any(SiteCertificateView.MayChange) ? 1 : 0;
        }
        Assert.Equal(2, announced); // the challenge, and the certificate
    }

    [Theory]
    [InlineData(90, 2)]
    [InlineData(6, 34)]
    public async Task Are_renewed_with_at_least_a_third_of_their_lifetime_left(int lifetimeDays, int issuances)
    {
        Authority.Sign = (key, host) => TestCa.Sign(key, Now, TimeSpan.FromDays(lifetimeDays), host);
        await ShopWithAcmeAsync();

        for (int day = 0; day <= 100; day++)
        {
            await RunAsync(days: 1);
            Assert.True(Status().NotAfter.ToDateTimeOffset() >= Now.AddDays(lifetimeDays / 3.0).AddMinutes(-1), $"day {day}");
        }

        Assert.Equal(issuances, Authority.Issuances.Count);
        Assert.Empty(Warnings);
    }

    [Fact]
    public async Task Are_not_renewed_in_a_loop_if_they_arrive_nearly_expired()
    {
        Authority.Sign = (key, host) => TestCa.Sign(key, Now.AddDays(-80), TimeSpan.FromDays(90), host);
        await ShopWithAcmeAsync();
        await RunAsync(days: 4);

        Assert.Single(Authority.Issuances);
    }

    [Fact]
    public async Task Stay_in_use_until_a_new_authority_has_replaced_them()
    {
        await ShopWithAcmeAsync();
        await RunAsync(seconds: 10);
        SiteCertificate? staging = Served();

        Authority.ValidationError = "caa";
        await Store.SetAsync(static s => s.AcmeDirectory = "https://production.invalid/directory");
        await RunAsync(seconds: 10);
        Assert.Equal(staging, Served());

        Authority.ValidationError = null;
        await RunAsync(minutes: 2);
        Assert.NotEqual(staging, Served());
        Assert.Equal(2, Authority.Accounts.Count);
    }

    [Fact]
    public async Task Get_a_new_account_if_the_authority_has_lost_it()
    {
        await ShopWithAcmeAsync();
        await RunAsync(seconds: 10);
        Authority.Accounts.Clear();

        await RenewAsync();
        await RunAsync(seconds: 20);

        Assert.Equal((2, 1, ""), (Authority.Issuances.Count, Authority.Accounts.Count, Status().Problem));
    }

    [Fact]
    public async Task Keep_their_account_when_the_email_address_changes()
    {
        await ShopWithAcmeAsync();
        await RunAsync(seconds: 10);

        await Store.SetAsync(static s => s.AcmeEmail = "b@example.com");
        await RenewAsync();
        await RunAsync(seconds: 10);

        Assert.Equal("mailto:b@example.com", Assert.Single(Authority.Accounts).Value.Contact);
    }

    [Fact]
    public async Task Outlive_their_route_until_they_expire()
    {
        await ShopWithAcmeAsync();
        await RunAsync(seconds: 10);
        SiteCertificate? first = Served();

        await Store.RemoveServiceAsync("shop");
        await RunAsync(days: 10);
        Assert.Null(Served());
        await Store.RouteAsync("again", Shop);
        Assert.Equal(first, Served());

        await Store.RemoveServiceAsync("again");
        await RunAsync(days: 81);
        Assert.Empty(Store.Read(StoredCertificates.Issued.All));
        Assert.Single(Authority.Issuances);
    }

    [Fact]
    public async Task Wait_for_a_router()
    {
        HasRouter = false;
        await ShopWithAcmeAsync();
        await RunAsync(minutes: 10);

        Assert.Empty(Authority.Requests);
        Assert.Contains("--router-http", Status().Problem);
        Assert.Contains("no router", Assert.Single(Warnings));
        Assert.Equal(1, Context.Counts.Failed["router"]);

        HasRouter = true;
        await RunAsync(seconds: 10);
        Assert.NotNull(Served());
    }

    [Fact]
    public async Task Are_not_validated_while_a_router_lacks_the_challenge()
    {
        LaggingRouters.Add("edge-2");
        await ShopWithAcmeAsync();
        await RunAsync(minutes: 1);

        Assert.Empty(Authority.Validations);
        Assert.Contains("has not reached the router on edge-2", Status().Problem);

        LaggingRouters.Clear();
        await RunAsync(minutes: 1);
        Assert.NotNull(Served());
        Assert.Single(Authority.Requests, static r => r.Path == "/place");
    }

    [Fact]
    public async Task Are_ordered_a_few_at_a_time()
    {
        RouterDelay = new TaskCompletionSource().Task;
        await TurnOnAcmeAsync();
        await Store.RouteAsync("many", string.Join(' ', Enumerable.Range(0, 20).Select(static i => $"h{i}.example.com")));

        Keeper.Load(Store.CaptureLists());
        await Keeper.StepAsync(CancellationToken.None);

        Assert.Equal(CertificateKeeper.MaxAttempts, Keeper.Attempts.Count);
    }

    [Fact]
    public async Task Do_not_wait_for_hosts_whose_validation_hangs()
    {
        Authority.Delay = static host => host == Shop ? TimeSpan.Zero : TimeSpan.FromDays(1);
        await Store.RouteAsync("slow", string.Join(' ', Enumerable.Range(0, 10).Select(static i => $"h{i}.example.com")));
        await ShopWithAcmeAsync();

        await RunAsync(seconds: 5);
        Assert.NotNull(Served());
        Assert.Equal("waiting for the authority to validate the host", Status("h0.example.com").Progress);

        await RunAsync(minutes: 14);
        Assert.Contains("did not validate the host in time", Status("h0.example.com").Problem);
    }

    [Theory]
    [InlineData("other.example.com", StatusCode.NotFound)]
    [InlineData("not a host", StatusCode.InvalidArgument)]
    [InlineData("shop.internal", StatusCode.FailedPrecondition)]
    public async Task Are_the_only_ones_that_can_be_renewed_on_request(string host, StatusCode code)
    {
        await TurnOnAcmeAsync();
        await Store.RouteAsync("shop", "shop.internal");

        Assert.Equal(code, (await Assert.ThrowsAsync<RpcException>(() => RenewAsync(host))).StatusCode);
    }
}
