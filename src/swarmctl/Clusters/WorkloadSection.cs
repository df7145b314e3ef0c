using Grpc.Core;
using Skep.Api;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Output;

namespace Swarmctl.Clusters;

/// <summary>The part of <c>cluster status</c> about lost tasks, and services that need attention.</summary>
internal static class WorkloadSection
{
    private const int MaxServices = 10;

    // The worst first. A service that is starting or updating needs no attention.
    private static readonly string[] BadStates = ["failing", "unstable", "paused", "waiting"];

    /// <returns>null if the manager cannot tell.</returns>
    public static async Task<ClusterStatusResponse?> ReadAsync(Session s, CancellationToken ct)
    {
        try
        {
            return await new Skep.V1.Why.WhyClient(s.Connection.Invoker).ClusterStatusAsync(new(), cancellationToken: ct);
        }
        catch (RpcException e) when (!ct.IsCancellationRequested)
        {
            if (e.StatusCode != StatusCode.Unimplemented)
            {
                s.Errors.WriteLine($"Warning: the state of services is unknown: {e.Status.Detail}");
            }
            return null;
        }
    }

    public static void Write(TextWriter output, ClusterStatusResponse status)
    {
        List<ServiceBrief> bad =
            [.. status.WaitingServices.Where(static x => BadStates.Contains(x.State)).OrderBy(static x => BadStates.IndexOf(x.State))];
        if (bad.Count == 0 && status.TasksLost == 0)
        {
            return;
        }
        string lost = status.TasksLost == 0 ? ""
            : $"; {UserText.Count(status.TasksLost, "task")} lost, {UserText.Count(status.NodesDown, "node")} down";
        output.WriteLine();
        output.WriteLine($"Services: {status.ServicesConverged} of {status.Services} converged{lost}");
        foreach (ServiceBrief service in bad.Take(MaxServices))
        {
            string summary = OneLine.Of(service.Summary);
            string firstWord = summary.Split([':', ',', ' '], 2)[0];
            string state = firstWord == service.State ? "" : service.State + ": ";
            output.WriteLine($"  {service.Name} ({service.RunningTasks}/{service.WantedTasks}) is {state}{summary}");
        }
        if (bad.Count > MaxServices)
        {
            output.WriteLine("  and more: see swarmctl service ls");
        }
    }
}
