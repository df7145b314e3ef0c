using System.Diagnostics;
using Skep.Bench.Shared;

namespace Skep.Bench.Cluster;

/// <summary>Measures the run time of <c>swarmctl stack plan</c>: reading the compose file, the managers' plan, and its output.</summary>
internal static class PlanBench
{
    public static async Task RunAsync(int services, int runs)
    {
        await using LocalCluster cluster = await LocalCluster.StartWithWorkersAsync();
        string file = Path.GetTempFileName();
        try
        {
            await File.WriteAllTextAsync(file, ComposeFile(services));
            var all = new List<double>();
            for (int run = 0; run < runs; run++)
            {
                long began = Stopwatch.GetTimestamp();
                string plan = await cluster.SwarmctlAsync("stack", "plan", "-c", file, "bench");
                all.Add(Stopwatch.GetElapsedTime(began).TotalMilliseconds);
                if (plan.Split('\n').Count(static line => line.StartsWith("  create  service", StringComparison.Ordinal)) != services)
                {
                    throw new InvalidOperationException($"swarmctl stack plan printed\n{plan}");
                }
            }
            Console.WriteLine();
            Console.WriteLine(
                $"swarmctl stack plan for {services} new services, a whole process, {runs} runs: first {all[0]:0} ms, median "
                + $"{Machine.Median(all):0}, best {all.Min():0}; load {Machine.Load}");
        }
        finally
        {
            File.Delete(file);
        }
    }

    // Each service depends on an earlier one, and has a port, a volume and a config of its own. Ten services share a network.
    private static string ComposeFile(int services)
    {
        IEnumerable<int> numbers = Enumerable.Range(0, services);
        return "services:\n" + string.Concat(numbers.Select(static n => $$"""
                  s{{n}}:
                    image: registry.example/app{{n % 20}}:1
                    environment: { NUMBER: "{{n}}", LOG_LEVEL: "${LOG_LEVEL:-info}" }
                    depends_on: [{{(n == 0 ? "" : $"s{n / 2}")}}]
                    healthcheck: { test: wget -q localhost, interval: 5s }
                    ports: ["{{10_000 + n}}:80"]
                    networks: [n{{n / 10}}]
                    volumes: ["v{{n}}:/data"]
                    configs: [c{{n}}]
                    deploy: { resources: { reservations: { memory: 4m } } }

                """))
            + "networks:\n" + string.Concat(numbers.Where(static n => n % 10 == 0).Select(static n => $"  n{n / 10}:\n"))
            + "volumes:\n" + string.Concat(numbers.Select(static n => $"  v{n}:\n"))
            + "configs:\n" + string.Concat(numbers.Select(static n => $"  c{n}: {{ content: setting {n} }}\n"));
    }
}
