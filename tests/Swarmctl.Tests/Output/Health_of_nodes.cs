using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.V1;
using Swarmctl.Nodes;

namespace Swarmctl.Tests.Output;

public sealed class Health_of_nodes
{
    private static readonly Node Ready = new() { Id = "n1", Status = new() { State = NodeStatus.Types.State.Ready } };

    [Fact]
    public void Stands_beneath_their_status() => Assert.Contains(
        """
          Availability        : ACTIVE
          Health              : warn  engine: nothing answers
                                ERROR space: 20 MiB are free

        """,
        Text(new() { Reported = true, Findings = { Finding("engine", "nothing answers", 1), Finding("space", "20 MiB are free", 2) } }),
        StringComparison.Ordinal);

    [Fact]
    public void Is_not_shown_where_managers_were_told_nothing()
    {
        Assert.Contains("  Health              : all checks passed\n", Text(new() { Reported = true }), StringComparison.Ordinal);
        Assert.DoesNotContain("Health", Text(new()), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(DataPathLabels.Endpoint, "10.0.0.7:4789", ": 10.0.0.7:4789/udp\n")]
    [InlineData(DataPathLabels.Unavailable, "nft is missing; install nftables", ": none: nft is missing; install nftables\n")]
    public void Follows_the_data_path_or_the_reason_for_its_absence(string label, string value, string shown)
    {
        var node = new Node(Ready) { Description = new() { Engine = new() { Labels = { [label] = value } } } };

        Assert.Matches($"  Data path +{shown}", NodeSummary.Of(node, new(), new()).ToString());
        Assert.DoesNotContain("Data path", Text(new()), StringComparison.Ordinal);
    }

    private static string Text(ShowNodeHealthResponse health) => NodeSummary.Of(Ready, health, new()).ToString();

    private static CheckFinding Finding(string name, string text, int level) =>
        new() { Name = name, Text = text, Level = (CheckFinding.Types.Level)level };
}
