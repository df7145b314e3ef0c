namespace Skep.Coordination.Migration;

/// <summary>The znodes that belong to the servers, ZooKeeper's and Skep's. Commands neither export nor remove them.</summary>
public static class ReservedZnodes
{
    private static readonly string[] Roots = ["/zookeeper", "/skep"];

    public static bool Holds(string path) =>
        Roots.Any(r => path.StartsWith(r, StringComparison.Ordinal) && (path.Length == r.Length || path[r.Length] == '/'));
}
