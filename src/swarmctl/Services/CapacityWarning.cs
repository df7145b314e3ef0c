using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Specs.Flags;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Why;

namespace Swarmctl.Services;

/// <summary>Asks the manager whether the tasks of a service will have room, before the service is created or changed.</summary>
internal static class CapacityWarning
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    /// <summary>
    /// A warning if some tasks will have no room. Null if all have, or if the manager cannot tell: Docker's cannot, and a command does not
    /// fail or wait for long because of a warning.
    /// </summary>
    /// <param name="service">The service that is to change; null for a new one.</param>
    /// <param name="spec">Its new spec.</param>
    public static async Task<string?> FindAsync(Session s, Service? service, ServiceSpec spec, CancellationToken ct)
    {
        // A command that waits for the service ends with the reason itself.
        bool waits = !s.Flags.GetValue(FollowFlags.Detach);
        if (waits || (service is not null && KeepsTasks(service.Spec, spec)))
        {
            return null;
        }
        using var timeout = new CancellationTokenSource(Timeout, s.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(ct, timeout.Token);
        try
        {
            return Text(
                spec.Annotations.Name,
                await WhyCommands.Client(s).WillFitAsync(
                    new() { Spec = spec, ServiceId = service?.Id ?? "" }, cancellationToken: either.Token));
        }
        catch (RpcException)
        {
            return null;
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            return null;
        }
    }

    private static bool KeepsTasks(ServiceSpec before, ServiceSpec after) =>
        !ModeMerge.IsJob(after)
        && Equals(before.Task, after.Task) && Equals(before.Endpoint, after.Endpoint) && Equals(before.Replicated, after.Replicated);

    private static string? Text(string name, WillFitResponse answer)
    {
        if (answer.Reason is not { } reason)
        {
            return null;
        }
        ulong without = answer.WantedTasks - answer.FittingTasks;
        string what = answer.WantedTasks == 0 ? "no node will run a task"
            : $"{without} of {answer.WantedTasks} tasks {(without == 1 ? "has" : "have")} no room";
        string held = answer.HeldTasks == 0 ? ""
            : $" The update waits for {(without == 1 ? "it" : "them")}, and {answer.HeldTasks} running "
            + $"{(answer.HeldTasks == 1 ? "task keeps its" : "tasks keep their")} old settings.";
        return $"{what}: {reason.Summary}.{held} More: swarmctl service why {name}";
    }
}
