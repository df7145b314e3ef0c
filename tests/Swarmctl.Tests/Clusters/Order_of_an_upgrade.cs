using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.V1;
using Swarmctl.Clusters;

namespace Swarmctl.Tests.Clusters;

public sealed class Order_of_an_upgrade
{
    [Fact]
    public void Is_one_manager_after_the_other_then_the_workers_in_groups()
    {
        var plan = UpgradePlan.Of(
            [Node("w3"), Node("w1"), Node("m2", leads: true), Node("m3", leads: false), Node("w2"), Node("m1", leads: false)],
            _ => "new",
            2);

        Assert.Equal(["m1", "m3", "m2", "w1 w2", "w3"], plan.Steps.Select(step => string.Join(' ', step.Select(n => n.Id))));
    }

    [Theory]
    [InlineData(9000, 9000)]
    [InlineData(1000, 5001)]
    public void Follows_earlier_upgrades_whatever_the_clock_says(long now, long attempt) => Assert.Equal(
        attempt, UpgradePlan.NextAttempt([Node("w1"), Node("w2", package: "former@5000")], DateTimeOffset.FromUnixTimeMilliseconds(now)));

    [Fact]
    public void Leaves_out_who_has_it_who_cannot_and_who_is_away()
    {
        Node done = Node("done", package: "new@7"), engine = Node("engine"), old = Node("old");
        engine.Description.Engine.Labels.Clear();
        old.Description.Engine.Labels.Remove(PackageLabels.Installed);

        Node down = Node("down");
        down.Status = new() { State = NodeStatus.Types.State.Down };

        var plan = UpgradePlan.Of([done, engine, old, down, Node("next", package: "former@3")], _ => "new", 10);

        Assert.Equal("next", Assert.Single(Assert.Single(plan.Steps)).Id);
        Assert.Equal([done], plan.Done);
        Assert.Equal([engine], plan.Foreign);
        Assert.Equal([old], plan.Unsupported);
        Assert.Equal([down], plan.Down);
    }

    [Fact]
    public void Stops_while_a_manager_is_away()
    {
        var status = new ManagersStatus
        {
            HasQuorum = true,
            Members = { new ManagerMember { Hostname = "m1", Reachable = true }, new ManagerMember { Hostname = "m2" } },
        };

        Assert.Equal("the manager m2 is unreachable", UpgradePlan.FindProblem(status));
        status.Members[1].Reachable = true;
        Assert.Null(UpgradePlan.FindProblem(status));
    }

    [Fact]
    public void Gives_each_node_the_package_for_its_architecture_or_names_the_missing_one()
    {
        UploadedPackage deb = new("skep_1_amd64.deb", new()), tarball = new("renamed.tgz", new() { Architecture = "aarch64" });
        Node x86 = Node("x86"), arm = Node("arm");
        (x86.Description.Platform, arm.Description.Platform) = (new() { Architecture = "x86_64" }, new() { Architecture = "aarch64" });

        Assert.Equal([deb, tarball], new[] { x86, arm }.Select(node => UpgradePlan.PackageFor(node, [tarball, deb])));
        Assert.StartsWith("arm needs the arm64 package", Assert.Throws<UserException>(() => UpgradePlan.PackageFor(arm, [deb])).Message);
    }

    private static Node Node(string name, bool? leads = null, string package = "") => new()
    {
        Id = name,
        ManagerStatus = leads is { } leader ? new() { Leader = leader } : null,
        Description = new()
        {
            Hostname = name,
            Engine = new() { Labels = { [SkepMark.EngineLabel] = "0.2.0", [PackageLabels.Installed] = package } },
        },
    };
}
