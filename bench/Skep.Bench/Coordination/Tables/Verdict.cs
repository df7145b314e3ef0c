namespace Skep.Bench.Coordination;

/// <summary>Compares Skep with ZooKeeper.</summary>
internal static class Verdict
{
    /// <summary>Prints the ratio of two results where lower is better, if both contenders ran.</summary>
    public static void Print(IReadOnlyDictionary<string, double> results, string what)
    {
        if (results.TryGetValue("Skep", out double ours) && results.TryGetValue("ZooKeeper", out double theirs))
        {
            Console.WriteLine($"  {what}: {ours / theirs:0.00} of ZooKeeper's, 1/{theirs / ours:0.0}");
        }
    }
}
