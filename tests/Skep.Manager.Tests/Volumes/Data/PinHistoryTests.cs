using Skep.Manager.Volumes;

namespace Skep.Manager.Tests.Volumes;

public sealed class PinHistoryTests : CheckedCluster
{
    [Fact]
    public void The_first_paths_of_a_node_are_forgotten_beyond_the_limit()
    {
        const int PathChars = 1_024;
        int count = (PinHistory.MaxBytesPerNode / PathChars) + 1;
        List<string> paths = [.. Enumerable.Range(0, count).Select(static i => $"/{i}".PadRight(PathChars, 'x'))];

        paths.ForEach(path => Cluster.Write(tx => PinHistory.Add(tx, "n1", [path])));

        Assert.False(Cluster.Store.Read(view => PinHistory.HasUsed(view, "n1", [paths[0]])));
        Assert.All(paths[2..], path => Assert.True(Cluster.Store.Read(view => PinHistory.HasUsed(view, "n1", [path]))));
    }

    [Fact]
    public void Only_a_limited_number_of_removed_nodes_is_remembered()
    {
        Cluster.Write(static tx => PinHistory.Add(tx, "n1", ["/srv/data"]));

        foreach (int number in Enumerable.Range(0, PinHistory.MaxRemovedNodes + 5))
        {
            Cluster.Write(tx => PinHistory.Add(tx, $"removed-{number}", ["/srv/data"]));
        }

        Assert.Equal(PinHistory.MaxRemovedNodes, Cluster.Store.Read(static view => PinHistory.FindRemoved(view, ["/srv/data"])).Count);
        Assert.True(Cluster.Store.Read(static view => PinHistory.HasUsed(view, "n1", ["/srv/data"])));
    }
}
