using Skep.Bench.Shared;

namespace Skep.Bench.Coordination;

/// <summary>
/// Measures etcd's linearizable reads in the same rounds. It uses a different protocol and an in-process client, so the results are only a
/// rough comparison.
/// </summary>
internal sealed class EtcdReads : IAsyncDisposable
{
    private const int Outstanding = 512;
    private readonly Etcd _etcd;
    private readonly List<ClientRun> _runs = [];

    private EtcdReads(Etcd etcd) => _etcd = etcd;

    /// <returns>Null if etcd is not installed.</returns>
    public static async Task<EtcdReads?> StartAsync(int members)
    {
        if (!File.Exists(Etcd.Program))
        {
            Console.WriteLine("the comparison of linearizable reads needs etcd: apt-get install etcd-server");
            return null;
        }
        var etcd = new Etcd(Path.GetTempPath(), members);
        try
        {
            // Every key that is read has a value.
            await ClientRun.RunAsync(etcd, Outstanding, static (count, _) => count < 20_000);
            etcd.Reads = true;
            await ClientRun.RunAsync(etcd, Outstanding, 2);
            return new EtcdReads(etcd);
        }
        catch
        {
            await etcd.DisposeAsync();
            throw;
        }
    }

    public async Task RunAsync(double seconds) => _runs.Add(await ClientRun.RunAsync(_etcd, Outstanding, seconds));

    /// <param name="ours">Our linearizable reads in the same rounds.</param>
    public void Print(IEnumerable<double> ours)
    {
        Console.WriteLine(
            $"{"linearizable get, by gRPC",-27} {Outstanding,11}  {"etcd",-9} "
            + $"{Machine.Median(_runs.Select(static r => r.PerSecond)),9:N0} "
            + $"{Machine.Median(_runs.Select(static r => r.Percentile(0.5))),8:0.00} "
            + $"{Machine.Median(_runs.Select(static r => r.Percentile(0.99))),8:0.00} "
            + $"{Machine.Median(_runs.Select(static r => r.CpuMicroseconds)) / 1000,14:0.0000}");
        Console.WriteLine($"{"",-27} {"",11}  {Machine.Median(ours.Zip(_runs, static (o, e) => o / e.PerSecond)):0.0}x etcd's per second");
    }

    public ValueTask DisposeAsync() => _etcd.DisposeAsync();
}
