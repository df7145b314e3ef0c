using Skep.DataPlane.Balancing.Configuration;

namespace Skep.Bench.DataPlane.Dpdk;

/// <summary>Measures the full balancer on one core, including the generator, alternating between DPDK ports and memory ports.</summary>
internal static class DpdkBalancing
{
    private const int Runs = 5;
    private const long Packets = 3_000_000;
    private static readonly Case[] Cases =
    [
        new("ports alone", 1_000, null, 32),
        new("nat, 1 000 flows", 1_000, BalanceMode.Nat, 32),
        new("dsr, 1 000 flows", 1_000, BalanceMode.Dsr, 32),
        new("nat, 1 M flows", 1_000_000, BalanceMode.Nat, 32),
    ];

    /// <summary>Measures on the calling thread and prints.</summary>
    public static void Run()
    {
        Console.WriteLine($"{"balancer, Mpps",-30} {"net_ring to net_null",22} {"memory to memory",18}");
        foreach (Case what in Cases)
        {
            using BenchRig dpdk = new(what, new DpdkWire()), memory = new(what, new MemoryWire(what.Burst));
            List<double> over = [], within = [];
            dpdk.Open();
            memory.Open();
            // Warm up, and give the background JIT time to optimize the hot paths.
            for (int run = -4; run < Runs; run++)
            {
                double one = dpdk.Run(Packets).Wall, other = memory.Run(Packets).Wall;
                if (run >= 0)
                {
                    over.Add(one);
                    within.Add(other);
                }
            }
            Console.WriteLine($"{what.Name,-30} {over.Order().ElementAt(Runs / 2),22:F1} {within.Order().ElementAt(Runs / 2),18:F1}");
        }
    }
}
