namespace Skep.DataPlane.Telemetry;

/// <summary>
/// The error of a count that is caused by sampling. If each of n packets is counted as eight with the probability 1/8, the variance of the
/// count is at most 7n. Three standard errors, and a term for small counts, cover all but 3 of 1,000 cases.
/// </summary>
internal static class SamplingError
{
    private const int Errors = 3;
    private const int Others = PacketSampling.Every - 1;

    /// <summary>Returns the error for a count of packets.</summary>
    /// <param name="traffic">The sketch that contains it.</param>
    public static long OfPackets(long counted, TrafficSketch traffic) =>
        traffic.SampledPackets == 0 ? 0 : Of(Math.Min(counted, traffic.SampledPackets), 1);

    /// <summary>
    /// Returns the error for a count of bytes. It assumes that all packets have the maximum length, which gives the largest variance.
    /// </summary>
    /// <inheritdoc cref="OfPackets"/>
    public static long OfBytes(long counted, TrafficSketch traffic) =>
        traffic.SampledPackets == 0
            ? 0
            : Of(Math.Min(counted, traffic.SampledPackets * traffic.MaxSampledBytes), traffic.MaxSampledBytes);

    private static long Of(long counted, long unit) =>
        (long)Math.Ceiling(Errors * Math.Sqrt((double)Others * counted * unit)) + Errors * Errors * Others * unit;
}
