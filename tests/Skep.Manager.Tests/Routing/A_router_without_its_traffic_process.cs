using Skep.Manager.Tests.Stacks;
using Skep.V1;

namespace Skep.Manager.Tests.Routing;

public sealed class A_router_without_its_traffic_process
{
    [Theory]
    [InlineData(true, ProblemSeverity.Critical, "shop.test is not served.")]
    [InlineData(false, ProblemSeverity.Warning, "shop.test is served by 1 task through 1 router, with problems.")]
    public void Is_an_outage_unless_the_previous_process_serves(bool isDown, ProblemSeverity severity, string summary)
    {
        var c = new StackCluster();
        c.StartRouter();
        c.Add("web", null, "skep.route=shop.test:80");
        c.Settle();

        c.Routers[0] = new("n1", new() { IsDown = isDown, Problems = { "the traffic process keeps failing" } });

        Assert.Equal(severity, Assert.Single(c.Routes.FindProblems()).Severity);
        Assert.Equal((summary, isDown), (c.Explain("shop.test").Summary, c.Row("web").Problem.Contains("are not served")));
    }
}
