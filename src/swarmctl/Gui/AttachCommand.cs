using System.CommandLine;
using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Specs;
using Skep.Specs.Labels;
using Swarmctl.Connection;
using Swarmctl.Tasks;

namespace Swarmctl.Gui;

/// <summary><c>swarmctl gui attach</c>: shows the windows of a service that runs already.</summary>
internal static class AttachCommand
{
    private static readonly Argument<string[]> Words = CommandFactory.Words("service or task");
    private static readonly TimeSpan EndTimeout = TimeSpan.FromSeconds(3);

    // After the loss of the leader, the others take a while to learn what has become of the task.
    private static readonly TimeSpan LossTimeout = TimeSpan.FromSeconds(15);

    public static Command Make() => CommandFactory.Make(
        "attach",
        "Show a service's windows on this display, or in a browser if it was created with --gui browser. On this display, most "
            + "applications exit when the command is interrupted",
        RunAsync,
        [Words, .. ScreenFlags.All]);

    private static async Task RunAsync(Session s, CancellationToken ct)
    {
        string name = s.One(Words, "the name of a service or task is missing; 'swarmctl gui ls' lists those with windows");
        SwarmTask task = await RunningTask.FindAsync(s, name, ct);
        if (SkepLabels.Of(task)[SkepLabels.Gui] is not { } kind)
        {
            throw new UserException(
                $"{name} has no windows: create its service with --gui window, or start an application with 'swarmctl gui run'");
        }
        if (kind == DisplayLabel.Browser)
        {
            await ScreenFlags.ShowInBrowserAsync(s, task, ct);
            return;
        }
        using UserDisplay display = await ScreenFlags.OpenDisplayAsync(s, ct);
        while (true)
        {
            s.Errors.WriteLine($"Showing {ObjectNames.ServiceAndSlot(task)}; press Ctrl-C to stop and close its windows");
            ViewerEnd end = await ScreenFlags.ShowAsync(s, display, task, ct);
            ct.ThrowIfCancellationRequested();
            if (!await TaskWatch.EndsWithinAsync(s, task.Id, end.IsDisconnected ? LossTimeout : EndTimeout, ct))
            {
                if (!end.IsDisconnected)
                {
                    throw new UserException(end.Reason);
                }
                continue;
            }
            s.Errors.WriteLine($"{ObjectNames.ServiceAndSlot(task)} has ended; waiting for its replacement");
            task = await TaskWatch.NextRunningAsync(s, task, ct)
                ?? throw new UserException($"{name} has ended and has no replacement");
        }
    }
}
