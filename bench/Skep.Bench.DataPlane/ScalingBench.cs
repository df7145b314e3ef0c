using Skep.Bench.Shared;
using Skep.DataPlane.Balancing.Configuration;
using Skep.DataPlane.Native;

namespace Skep.Bench.DataPlane;

/// <summary>Compares one worker with two, each with its own core, ports, flows and sketches.</summary>
internal static class ScalingBench
{
    private const int Rounds = 7;
    private const long Packets = 20_000_000;

    public static void Run()
    {
        BenchRig[] rigs = [.. Enumerable.Range(0, 2).Select(
            static _ => new BenchRig(new Case("scaling", 100_000, BalanceMode.Nat, 32, Sketches: true), new MemoryWire(32)))];
        foreach (BenchRig rig in rigs)
        {
            rig.Open();
            rig.Run(5_000_000);
        }
        var ones = new List<double>();
        var twos = new List<double>();
        for (int round = 0; round < Rounds; round++)
        {
            ones.Add(Together(rigs[..1]));
            twos.Add(Together(rigs));
        }
        double one = Machine.Median(ones), two = Machine.Median(twos);
        double ratio = Machine.Median(ones.Zip(twos, static (a, b) => b / a));
        Console.WriteLine(
            $"one worker {one:F2} Mpps, two {two:F2}: {ratio:F2}x; medians of {Rounds} "
            + $"rounds; {Environment.ProcessorCount} cores, load {Machine.Load}");
        Array.ForEach(rigs, static r => r.Dispose());
    }

    private static double Together(BenchRig[] rigs)
    {
        double[] mpps = new double[rigs.Length];
        Thread[] threads = [.. rigs.Select((rig, i) => new Thread(() =>
        {
            Affinity.PinTo(i);
            mpps[i] = rig.Run(Packets).Wall;
        }))];
        Array.ForEach(threads, static t => t.Start());
        Array.ForEach(threads, static t => t.Join());
        return mpps.Sum();
    }
}
