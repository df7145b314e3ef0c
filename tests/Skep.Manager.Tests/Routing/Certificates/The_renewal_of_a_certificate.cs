namespace Skep.Manager.Tests.Routing.Certificates;

public sealed class The_renewal_of_a_certificate : SimulatedLeader
{
    [Fact]
    public async Task Follows_the_authoritys_advice_and_names_the_predecessor()
    {
        Authority.RenewAt = Now.AddDays(70);
        await ShopWithAcmeAsync();
        await RunAsync(days: 1);
        Assert.InRange(Status().NextOrderAt.ToDateTimeOffset(), Authority.RenewAt.Value, Authority.RenewAt.Value.AddHours(1));

        // As when it has revoked the certificate.
        Authority.RenewAt = Now.AddDays(-1);
        await RunAsync(minutes: 6 * 60);

        Assert.Equal(2, Authority.Issuances.Count);
        Assert.StartsWith("AQID.", Assert.Single(Authority.Replaced));
    }

    [Fact]
    public async Task For_six_days_is_due_after_three()
    {
        Authority.Sign = (key, host) => TestCa.Sign(key, Now, TimeSpan.FromDays(6), host);
        await ShopWithAcmeAsync();
        await RunAsync(seconds: 10);

        Assert.Equal(3, (Status().NextOrderAt.ToDateTimeOffset() - Now).TotalDays, precision: 2);
    }

    [Fact]
    public async Task Keeps_an_order_that_a_replica_of_the_authority_does_not_find_yet()
    {
        int misses = 0;
        Authority.Intercept = (path, _) => path.EndsWith("/certificate", StringComparison.Ordinal) && misses++ < 2
            ? Task.FromResult(ScriptedAuthority.Problem(404, "malformed"))
            : null;
        await ShopWithAcmeAsync();
        await RunAsync(minutes: 1);

        Assert.Single(Authority.Issuances);
        Assert.NotNull(Served());
    }
}
