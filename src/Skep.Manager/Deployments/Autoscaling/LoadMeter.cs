using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Orchestration;
using Skep.Manager.Routing.Routers;
using Skep.Specs.Notations;
using static System.FormattableString;

namespace Skep.Manager.Autoscaling;

/// <summary>Measures a service's load for each target of its policy.</summary>
/// <param name="CoresOf">The CPU usage of a task; NaN if its node has not reported it.</param>
/// <param name="LagOf">The lag of a consumer group; null if it is unknown.</param>
internal sealed record LoadMeter(
    Func<SwarmTask, double> CoresOf, Func<string, ServiceTraffic> TrafficOf, Func<string, (long Records, bool IsComplete)?> LagOf)
{
    /// <summary>Programs use more CPU while they start, so younger tasks count as not measured.</summary>
    public static readonly TimeSpan WarmUp = TimeSpan.FromSeconds(30);

    public IEnumerable<Demand> Measure(Service service, AutoscalePolicy policy, IEnumerable<SwarmTask> tasks, DateTimeOffset now)
    {
        if (policy.CpuPercent is { } percent)
        {
            yield return Cpu(service, percent, tasks.Where(t => t.Observed() == TaskState.Running && now - t.ReportedAt() >= WarmUp));
        }
        if (policy.Requests is { } requests)
        {
            ServiceTraffic traffic = TrafficOf(service.Id);
            string text = Invariant($"{traffic.PerSecond:0.#} requests per second, target {requests} per task")
                + (traffic.IsComplete ? "" : " (a router's report is missing)");
            yield return new(traffic.PerSecond / requests, traffic.IsComplete, text);
        }
        if (policy.Lag is { } target)
        {
            string subject = $"the lag of group {UserText.Short(policy.Group)}";
            yield return LagOf(policy.Group) is var (lag, isComplete)
                ? new(lag / target, isComplete, Invariant($"{subject} is {lag}, target {target} per task")
                    + (isComplete ? "" : " (a partition with records has no committed offset)"))
                : new(0, false, $"{subject} is unknown: it has no committed offsets, or a broker has not reported");
        }
    }

    private Demand Cpu(Service service, double percent, IEnumerable<SwarmTask> warm)
    {
        (double cores, string basis) = service.Spec.Task.Resources switch
        {
            { Reservations.NanoCpus: > 0 and var reserved } => (reserved / 1e9, "the reservation"),
            { Limits.NanoCpus: > 0 and var limit } => (limit / 1e9, "the limit"),
            _ => (1, "one core"),
        };
        List<double> used = [.. warm.Where(static t => t.IsWanted()).Select(t => 100 * CoresOf(t) / cores).Where(double.IsFinite)];
        ulong replicas = service.Spec.Replicated.Replicas;
        bool isComplete = (ulong)used.Count >= replicas;
        string text = used.Count == 0 ? "no task's CPU usage is measured"
            : Invariant($"CPU usage is {used.Average():0}% of {basis}, target {percent}%")
                + (isComplete ? "" : $" ({used.Count} of {replicas} tasks measured)");
        return new(used.Sum() / percent, isComplete, text);
    }
}
