namespace Skep.Api;

/// <summary>The histogram in which routers report latencies.</summary>
public static class RouteLatency
{
    /// <summary>The upper bounds of the buckets, in seconds. One more bucket counts longer latencies.</summary>
    public static ReadOnlySpan<double> Bounds => [0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30];

    public static int BucketCount => Bounds.Length + 1;
}
