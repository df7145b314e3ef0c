namespace Skep.Manager.Tests.Routing.Certificates;

public sealed class A_leader_that_fails_during_an_order
{
    [Fact]
    public async Task Leaves_one_account_and_one_certificate_whatever_the_step()
    {
        for (int crashAt = 1; ; crashAt++)
        {
            await using var leader = new SimulatedLeader();
            int step = 0;
            leader.Crashes = () => ++step == crashAt;
            await leader.ShopWithAcmeAsync();

            await leader.RunAsync(seconds: 20);

            AssertIssuedOnce(leader, [SimulatedLeader.Shop], $"crash at step {crashAt}");
            if (leader.CrashCount == 0)
            {
                Assert.True(crashAt > 30, $"an order has only {crashAt} steps");
                return;
            }
        }
    }

    [Theory]
    [InlineData(0)]
    [InlineData(3)]
    public async Task Does_not_delay_the_certificate_if_its_request_for_the_validation_arrives_late(int validationSeconds)
    {
        await using var leader = new SimulatedLeader();
        leader.Authority.GetsEarlierRequestFirst = true;
        leader.Authority.Delay = _ => TimeSpan.FromSeconds(validationSeconds);
        await leader.ShopWithAcmeAsync();

        await leader.RunAsync(seconds: 20);

        AssertIssuedOnce(leader, [SimulatedLeader.Shop], "late request");
    }

    [Fact]
    [Slow]
    public async Task Leaves_one_certificate_per_host_after_many_crashes_outages_and_rejected_nonces()
    {
        string[] hosts = ["a.example.com", "b.example.com", "c.example.com"];
        foreach (int seed in Seeds.Take(20))
        {
            await using var leader = new SimulatedLeader();
            var random = new Random(seed);
            leader.Crashes = () => random.Next(15) == 0;
            leader.Authority.RejectsNonce = () => random.Next(10) == 0;
            leader.Authority.Delay = _ => TimeSpan.FromSeconds(random.Next(5));
            Action crash = leader.Authority.Step;
            leader.Authority.Step = () =>
            {
                crash();
                if (random.Next(40) == 0)
                {
                    throw new HttpRequestException("Connection reset by peer");
                }
            };
            await leader.TurnOnAcmeAsync();
            await leader.Store.RouteAsync("shop", string.Join(' ', hosts));

            await leader.RunAsync(days: 1);

            Assert.True(leader.CrashCount > 0, $"seed {seed}");
            AssertIssuedOnce(leader, hosts, $"seed {seed}");
        }
    }

    private static void AssertIssuedOnce(SimulatedLeader leader, string[] hosts, string run)
    {
        ScriptedAuthority authority = leader.Authority;
        string issued = string.Join(' ', authority.Issuances.Select(static i => i.Host).Order());
        Assert.Equal((run, string.Join(' ', hosts), hosts.Length, 1), (run, issued, authority.Validations.Count, authority.Accounts.Count));
        Assert.All(hosts, host => Assert.True(leader.Served(host) is not null && leader.Status(host).Problem.Length == 0, run));
    }
}
