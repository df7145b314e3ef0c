using Docker.Swarmkit.V1;
using Microsoft.Extensions.Logging;
using Skep.Specs;
using Skep.Specs.Labels;

namespace Skep.Agent.Tasks;

/// <summary>Stops the tasks of a machine that is shutting down. No step depends on a manager, and each has a timeout.</summary>
internal sealed class MachineShutdown(Worker worker, StatusReports reports, TimeProvider time, ILogger logger)
{
    /// <summary>systemd forces a shutdown after 30 minutes, and the file systems must be unmounted before.</summary>
    public static readonly TimeSpan MaxStopTime = TimeSpan.FromMinutes(25);

    /// <summary>How long the managers have to take the announcement, and later the tasks' last statuses.</summary>
    public static readonly TimeSpan ManagerTimeout = TimeSpan.FromSeconds(5);

    /// <summary>How long tasks with data keep serving the others, which may be finishing their requests.</summary>
    public static readonly TimeSpan HeadStart = TimeSpan.FromSeconds(15);

    // For the withdrawal, and for an engine that stops many containers at once.
    private static readonly TimeSpan Margin = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan ReportInterval = TimeSpan.FromMilliseconds(50);

    /// <param name="announced">Completes when the managers know of the shutdown, and so place the tasks' successors elsewhere.</param>
    /// <param name="onLimit">Is first given the longest time that this may take.</param>
    public async Task RunAsync(Task announced, Action<TimeSpan> onLimit)
    {
        // An attachment outlasts the reboot, like the container that has it.
        TaskManager[] tasks =
            [.. worker.Managers.Where(static task => task.Current is { Status.State: <= TaskState.Running, Spec.Attachment: null })];

        // A routed task has its grace period twice: for the routers' requests, and after its stop signal.
        TimeSpan grace = tasks.Select(static task => task.Current).Concat(worker.Removing)
            .Select(static task => ServiceDefaults.StopGracePeriodOf(task.Spec)).DefaultIfEmpty().Max();
        TimeSpan stopTime = grace < (MaxStopTime - Margin) / 2 ? (2 * grace) + Margin : MaxStopTime;
        onLimit(ManagerTimeout + HeadStart + stopTime + ManagerTimeout);

        await WaitAsync(announced, ManagerTimeout);
        await WaitAsync(StopAsync(FirstToStop(tasks)), HeadStart);
        await WaitAsync(StopAllAsync(tasks), stopTime);
        foreach (TaskManager task in tasks.Where(static task => !task.StopWithMachineAsync().IsCompleted))
        {
            TaskLog.NotStoppedWithMachine(logger, task.Current.Id, task.Current.Status.Err);
        }

        // The statuses are also on the disk, so those that no manager takes now are reported after the boot.
        long began = time.GetTimestamp();
        while (announced.IsCompleted && IsUnreported(tasks) && time.GetElapsedTime(began) < ManagerTimeout)
        {
            await Task.Delay(ReportInterval, time);
        }
    }

    // Those that the others do not need: they have no data, and no other task uses their network namespace.
    private static IEnumerable<TaskManager> FirstToStop(TaskManager[] tasks)
    {
        HashSet<string> shared = [.. tasks.Select(static task => SkepLabels.Of(task.Current)[SkepLabels.NetworkOf]).OfType<string>()];
        return tasks.Where(task => !HasData(task.Current) && !shared.Contains(task.Current.ServiceAnnotations?.Name ?? ""));
    }

    private static bool HasData(SwarmTask task) => (task.Spec?.Container?.Mounts ?? ProcessRuntime.Of(task.Spec)?.Mounts ?? [])
        .Any(static mount => !mount.Readonly && mount.Type != Mount.Types.Type.Tmpfs);

    private static Task StopAsync(IEnumerable<TaskManager> tasks) => Task.WhenAll(tasks.Select(static t => t.StopWithMachineAsync()));

    // The managers may remove a task while it is stopping.
    private async Task StopAllAsync(TaskManager[] tasks)
    {
        await StopAsync(tasks);
        await worker.UntilRemovedAsync();
    }

    private bool IsUnreported(TaskManager[] tasks) => tasks.Any(static task => TaskManager.HasStarted(task.Current)) || reports.Count > 0;

    private async Task WaitAsync(Task step, TimeSpan timeout) =>
        await step.WaitAsync(timeout, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
}
