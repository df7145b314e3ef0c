using Skep.DataPlane.Balancing.Configuration;
using Skep.DataPlane.Packets;
using Skep.Linux;

namespace Skep.Bench.DataPlane;

/// <summary>Measures the parts that depend on the processor's instruction set and that small frames between memory ports skip.</summary>
internal static class PartsBench
{
    private const int Runs = 9;

    public static void Run()
    {
        byte[] bytes = new byte[65_536];
        new Random(1).NextBytes(bytes);
        DenyList denied = DenyList.Of([.. Enumerable.Range(0, 10_000).Select(static n => IpAddr.V4(0x0A000000 + (uint)n))], [])!;

        Console.WriteLine($"nanoseconds of the thread's CPU time per call; medians of {Runs} runs");
        Measure("Internet checksum, 64 B", 5_000_000, _ => Checksum.Of(bytes.AsSpan(34, 64)));
        Measure("Internet checksum, 1,480 B", 1_000_000, _ => Checksum.Of(bytes.AsSpan(34, 1_480)));
        Measure("CRC-32C, 100 B", 2_000_000, _ => Crc32C.Compute(bytes.AsSpan(0, 100)));
        Measure("CRC-32C, 64 KiB", 5_000, _ => Crc32C.Compute(bytes));
        Measure("deny list, 10,000 addresses", 3_000_000, n => denied.Contains(IpAddr.V4(0xC0000000 + n)) ? 1u : 0);
    }

    private static void Measure(string name, uint calls, Func<uint, uint> call)
    {
        double[] nanoseconds = new double[Runs];
        for (int run = 0; run < Runs; run++)
        {
            double start = ThreadClock.NowUs;
            for (uint n = 0; n < calls; n++)
            {
                call(n);
            }
            nanoseconds[run] = (ThreadClock.NowUs - start) * 1000 / calls;
        }
        Console.WriteLine($"{name,-28} {nanoseconds.Order().ElementAt(Runs / 2),9:F1}");
    }
}
