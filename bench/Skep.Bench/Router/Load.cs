using System.Globalization;
using Skep.Bench.Shared;

namespace Skep.Bench.Router;

internal sealed record Result(double PerCpuSecond, double PerSecond, double P99Ms, double RssMb);

/// <summary>HTTPS requests from h2load, 64 at a time.</summary>
internal sealed record Load(string Name, string[] Flags)
{
    public static Load[] All { get; } =
    [
        new("HTTP/1.1 with TLS, 64 connections", ["--h1", "--clients=64"]),
        new("HTTP/2 with TLS, 8 connections of 8 streams", ["--clients=8", "--max-concurrent-streams=8"]),
    ];

    public async Task<Result> RunAsync(Proxy proxy, int seconds, string log)
    {
        File.Delete(log);
        double cpuBefore = Machine.CpuSeconds(proxy.Pid);
        await Machine.RunAsync(
            "h2load",
            [
                .. Flags, $"--duration={seconds}", $"--log-file={log}", "--tls13-ciphers=TLS_AES_128_GCM_SHA256",
                $"--connect-to=127.0.0.1:{proxy.Port}", $"https://{Rig.Host}:{proxy.Port}/",
            ]);
        double cpu = Machine.CpuSeconds(proxy.Pid) - cpuBefore;

        // Each line has the start, the status and the duration in microseconds.
        string[][] requests = [.. File.ReadLines(log).Select(static line => line.Split('\t'))];
        int failed = requests.Count(static request => request[1] != "200");
        if (failed > 0 || requests.Length == 0)
        {
            throw new InvalidOperationException($"{failed} of {requests.Length} requests through {proxy.Name} failed");
        }
        double[] durations = [.. requests.Select(static request => double.Parse(request[2], CultureInfo.InvariantCulture)).Order()];
        double p99Ms = durations[(int)(durations.Length * 0.99)] / 1e3;
        return new Result(requests.Length / cpu, (double)requests.Length / seconds, p99Ms, Machine.RssMb(proxy.Pid));
    }
}
