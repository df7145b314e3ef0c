using System.CommandLine;
using System.Text.RegularExpressions;
using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Api;
using Skep.Specs;
using Skep.Specs.Flags;
using Skep.Specs.Labels;
using Skep.Specs.Validation;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Flags;
using Swarmctl.Services;
using Swarmctl.Tasks;
using F = Skep.Specs.Flags.ServiceFlags;

namespace Swarmctl.Gui;

/// <summary>
/// <c>swarmctl gui run IMAGE [COMMAND…]</c>: runs a program in the cluster as if it were started here: its windows and its output appear
/// here, and its exit code is this command's.
/// </summary>
internal static partial class RunCommand
{
    public const string Name = "run";

    private const int MaxNameLength = 40;

    private static readonly TimeSpan EndTimeout = TimeSpan.FromSeconds(15);

    private static readonly Argument<string[]> Words = CommandFactory.Words("image [command...] | command...");

    private static readonly Option<bool> Browser = new("--browser")
    {
        Description = "Show the windows in a browser (needs no local X server)",
    };

    public static Command Make() => CommandFactory.Make(
        Name,
        "Run a GUI application in the cluster and show it on this display. With --runtime process it needs no image",
        RunAsync,
        [
            Words, Browser, .. ScreenFlags.All,
            .. SpecOptions.Of(
                F.Runtime, F.Name, F.Env.All, F.EnvFile, F.User, F.Dir, F.Mount.All, F.Bind, F.Volume, F.Tmpfs, F.Constraint.All,
                F.Network.All, F.CpuLimit, F.MemoryLimit, F.Secret, F.Config, F.WithRegistryAuth),
        ]);

    private static async Task RunAsync(Session s, CancellationToken ct)
    {
        string[] words = s.Flags.GetValue(Words) ?? [];
        if (words.Length == 0)
        {
            throw new UserException(
                "run needs an image, such as: swarmctl gui run debian/xcalc; or a binary on the nodes, such as: swarmctl gui run "
                + "--runtime process xcalc");
        }
        using UserDisplay? display = s.Flags.GetValue(Browser) ? null : await ScreenFlags.OpenDisplayAsync(s, ct);
        await RemoveLeftoversAsync(s, ct);
        Service service = (await s.Control.CreateServiceAsync(
            new() { Spec = await SpecAsync(s, words, ct) }, cancellationToken: ct)).Service;
        await TemporaryService.UseAsync(s, service.Id, () => FollowAsync(s, display, service, ct));
    }

    private static async Task<ServiceSpec> SpecAsync(Session s, string[] words, CancellationToken ct)
    {
        var spec = new ServiceSpec { Task = new() { Restart = new() { Condition = RestartPolicy.Types.RestartCondition.None } } };
        GivenFlags flags = s.ReadFlags();
        SpecBuilder.AddPositional(flags, words);
        await SpecMerge.MergeAsync(s, flags, spec, ct);
        PlannedChange.Warn(s, ServiceWarnings.Of(null, spec, []));
        if (!flags.Has(F.Name))
        {
            string program = NoNamePart().Replace(Path.GetFileName(words[0]).Split(':', '@')[0].ToLowerInvariant(), "-").Trim('-');
            spec.Annotations.Name = $"gui-{program[..Math.Min(program.Length, MaxNameLength)]}-{Ids.New()[^6..]}";
        }
        spec.Annotations.Labels[SkepLabels.GuiRun.Name] = DisplayViewer.UserHere;
        GuiFlag.Apply(spec, s.Flags.GetValue(Browser) ? DisplayLabel.Browser : DisplayLabel.Window);
        return spec;
    }

    private static async Task FollowAsync(Session s, UserDisplay? display, Service service, CancellationToken ct)
    {
        SwarmTask task = await TaskWatch.FirstAsync(s, service.Id, ct);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(ct);
        Task logs = PrintAsync(s, service.Id, ending.Token);
        string end = task.Status.State == TaskState.Running
            ? await ShowAsync(s, display, task, ct)
            : "";
        ct.ThrowIfCancellationRequested();
        if (!await TaskWatch.EndsWithinAsync(s, task.Id, EndTimeout, ct))
        {
            throw new UserException(end);
        }
        SwarmTask? ended = await TaskWatch.FindAsync(s, task.Id, ct);
        await Task.WhenAny(logs, Task.Delay(TimeSpan.FromMilliseconds(200), s.Time, ct));
        await ending.CancelAsync();
        await logs.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (ended is null)
        {
            throw new UserException("the program's exit code is unknown: its service has been removed");
        }
        s.ExitCode = ended.Status.Container?.ExitCode ?? 0;
        if (ended.Status is { State: not TaskState.Complete } status && s.ExitCode == 0)
        {
            throw new UserException($"the program did not run: {WireNames.Of(status.State)}, {status.Err}");
        }
    }

    private static async Task<string> ShowAsync(Session s, UserDisplay? display, SwarmTask task, CancellationToken ct)
    {
        if (display is not null)
        {
            ViewerEnd end = await ScreenFlags.ShowAsync(s, display, task, ct);
            if (end.IsDisconnected && !ct.IsCancellationRequested)
            {
                s.Around.Warn(
                    "the windows have closed because the connection to the task was lost. That happens when swarmd restarts on the task's "
                    + "node or on the leader, when the network fails, and with --take-over elsewhere. The applications of a service "
                    + "with --gui browser survive all of these");
            }
            return end.Reason;
        }

        // The page is there until the program ends.
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(ct);
        Task page = ScreenFlags.ShowInBrowserAsync(s, task, ending.Token);
        await Task.WhenAny(page, TaskWatch.EndAsync(s, task.Id, ending.Token));
        await ending.CancelAsync();
        await page;
        return "";
    }

    private static async Task PrintAsync(Session s, string serviceId, CancellationToken ct)
    {
        using AsyncServerStreamingCall<SubscribeLogsMessage> call = new Logs.LogsClient(s.Connection.Invoker).SubscribeLogs(
            new() { Selector = new() { ServiceIds = { serviceId } }, Options = new() { Follow = true } }, cancellationToken: ct);
        while (await call.ResponseStream.MoveNext(ct))
        {
            foreach (LogMessage message in call.ResponseStream.Current.Messages)
            {
                TextWriter to = message.Stream == LogStream.Stderr ? s.Errors : s.Output;
                await ServiceLogs.WriteBytesAsync(to, message.Data.Memory, ct);
                await to.FlushAsync(ct);
            }
        }
    }

    // Services left behind when a client machine was lost. Managers of version 0.2.0 do not remove them.
    private static async Task RemoveLeftoversAsync(Session s, CancellationToken ct)
    {
        var filter = new ListServicesRequest { Filters = new() { Labels = { [SkepLabels.GuiRun.Name] = DisplayViewer.UserHere } } };
        foreach (Service service in (await s.Control.ListServicesAsync(filter, cancellationToken: ct)).Services)
        {
            IReadOnlyList<SwarmTask> tasks = await TaskWatch.TasksAsync(s, service.Id, ct);
            if (tasks.Count > 0 && tasks.All(static t => t.Status?.State > TaskState.Running))
            {
                await TemporaryService.RemoveAsync(s, service.Id, ct);
            }
        }
    }

    [GeneratedRegex("[^a-z0-9]+")]
    private static partial Regex NoNamePart();
}
