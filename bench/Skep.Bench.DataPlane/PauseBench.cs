using System.Diagnostics;
using Skep.Bench.Shared;
using Skep.DataPlane.Balancing.Configuration;
using Skep.DataPlane.Native;

namespace Skep.Bench.DataPlane;

/// <summary>
/// Measures packet delay at a steady rate. Bursts of 32 are due at fixed intervals, and a late iteration delays all due bursts. Another
/// thread allocates like a data plane that is queried ten times per second, so GC pauses are included.
/// </summary>
internal static class PauseBench
{
    private const int Burst = 32;
    private const int BucketsPerUs = 10;
    private const int MaxUs = 100_000;

    /// <param name="lasting">The duration.</param>
    /// <param name="mpps">The packet rate. The generator shares the core.</param>
    public static void Run(TimeSpan lasting, double mpps)
    {
        // Use a dedicated thread: child threads inherit CPU affinity, and no other thread may run on this core.
        using var stop = new CancellationTokenSource();
        var other = new Thread(() => Allocate(stop.Token));
        other.Start();
        var worker = new Thread(() => Work(lasting, mpps));
        worker.Start();
        worker.Join();
        stop.Cancel();
        other.Join();
    }

    private static void Work(TimeSpan lasting, double mpps)
    {
        int core = Environment.ProcessorCount - 1;
        Affinity.PinTo(core);
        using var rig = new BenchRig(new Case("pauses", 100_000, BalanceMode.Nat, Burst, Sketches: true), new MemoryWire(Burst));
        rig.Open();
        rig.Run(5_000_000);
        var waits = new Waits();
        string before = Baseline(core, lasting / 2, mpps);
        Action burst = () => rig.RunBurst();
        int collections = GC.CollectionCount(0);
        TimeSpan paused = GC.GetTotalPauseDuration();
        long allocated = GC.GetAllocatedBytesForCurrentThread();
        Measure(waits, lasting, mpps, burst);
        allocated = GC.GetAllocatedBytesForCurrentThread() - allocated;
        Console.WriteLine(
            $"{waits.Bursts * Burst / 1e6:F0} M packets in {lasting.TotalSeconds:F0} s at {mpps} Mpps, 100 000 flows, sketches; "
            + $"{GC.CollectionCount(0) - collections} collections, {(GC.GetTotalPauseDuration() - paused).TotalMilliseconds:F1} ms "
            + $"paused in all; load {Machine.Load}");
        if (waits.LateTicks > Stopwatch.Frequency / 10)
        {
            Console.WriteLine(
                $"this core does not move {mpps} Mpps, generator included: the backlog grew to the end, and the "
                + "delays are meaningless");
        }
        Console.WriteLine($"packet delay: {waits.Tell()}");
        string after = Baseline(core, lasting / 2, mpps);
        Console.WriteLine($"the machine alone, a loop in C that touches memory: {before}; afterwards {after}");
        Console.WriteLine($"allocated by the worker while measuring: {allocated} bytes");
    }

    private static string Baseline(int core, TimeSpan lasting, double mpps)
    {
        string program = Path.Combine(Path.GetTempPath(), $"skep-stalls-{Environment.ProcessId}");
        try
        {
            using (var compiler = Process.Start("clang", ["-O2", "-o", program, Path.Combine(AppContext.BaseDirectory, "stalls.c")]))
            {
                compiler.WaitForExit();
            }
            using Process process = Process.Start(
                new ProcessStartInfo(program, [$"{core}", $"{lasting.TotalSeconds}", $"{mpps}"]) { RedirectStandardOutput = true })!;
            return process.StandardOutput.ReadToEnd().Trim();
        }
        catch (System.ComponentModel.Win32Exception)
        {
            return "not measured, there is no clang here (apt-get install clang)";
        }
        finally
        {
            File.Delete(program);
        }
    }

    // Bursts are due at fixed intervals; a late one delays all that are due.
    private static void Measure(Waits waits, TimeSpan lasting, double mpps, Action burst)
    {
        long dueTicks = (long)(Burst / mpps / 1e6 * Stopwatch.Frequency);
        long start = Stopwatch.GetTimestamp(), end = start + (long)(lasting.TotalSeconds * Stopwatch.Frequency), due = start;
        for (; due < end; due += dueTicks)
        {
            while (Stopwatch.GetTimestamp() < due)
            {
                Thread.SpinWait(1);
            }
            burst();
            waits.Add(Stopwatch.GetTimestamp() - due);
        }
        waits.LateTicks = Stopwatch.GetTimestamp() - due;
    }

    private sealed class Waits
    {
        private readonly long[] _buckets = new long[MaxUs * BucketsPerUs + 1];
        private long _worstTicks;

        public long Bursts { get; private set; }

        public long LateTicks { get; set; }

        public void Add(long ticks)
        {
            _worstTicks = Math.Max(_worstTicks, ticks);
            _buckets[Math.Min(_buckets.Length - 1, ticks * BucketsPerUs * 1_000_000 / Stopwatch.Frequency)]++;
            Bursts++;
        }

        public double Us(double share)
        {
            long left = (long)(Bursts * share);
            int bucket = 0;
            for (; bucket < _buckets.Length - 1 && left > _buckets[bucket]; bucket++)
            {
                left -= _buckets[bucket];
            }
            return (bucket + 1.0) / BucketsPerUs;
        }

        public string Tell() =>
            $"median {Us(0.5):F1} µs, p99 {Us(0.99):F1}, p99.9 {Us(0.999):F1}, p99.99 {Us(0.9999):F1}, worst "
            + $"{_worstTicks * 1e6 / Stopwatch.Frequency:F0}";
    }

    private static void Allocate(CancellationToken stop)
    {
        while (!stop.WaitHandle.WaitOne(TimeSpan.FromMilliseconds(100)))
        {
            object?[] kept = new object?[1_000];
            for (int i = 0; i < kept.Length; i++)
            {
                kept[i] = new byte[100];
            }
        }
    }
}
