using System.CommandLine;
using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Api;
using Skep.Specs.Labels;
using Skep.Specs.Stacks;
using Skep.Specs.Validation;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Flags;
using Swarmctl.Output;
using Swarmctl.Tasks;

namespace Swarmctl.Stacks;

/// <summary><c>swarmctl stack run STACK SERVICE [COMMAND…]</c>: runs a command in a new task that has a service's settings.</summary>
internal static class RunInStackCommand
{
    public const string Name = "run";

    // How long the output of a task that has ended may take to arrive, if it has never started.
    private static readonly TimeSpan FailureDelay = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan PlacementTimeout = TimeSpan.FromMinutes(2);

    // Includes the pull of its image.
    private static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(15);

    // A call that has lasted this long had reached a manager.
    private static readonly TimeSpan SuccessfulWatch = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan MaxOutage = TimeSpan.FromMinutes(10);

    private static readonly Argument<string[]> Words = CommandFactory.Words("STACK SERVICE [COMMAND [ARG...]]");
    private static readonly Option<string[]> Env = CommonFlags.List("--env", "Environment variables, as NAME=VALUE").Alias("-e");
    private static readonly Option<string> User = CommonFlags.Text("--user", "User to run as (default: the service's)").Alias("-u");
    private static readonly Option<string> Directory =
        CommonFlags.Text("--workdir", "Working directory (default: the service's)").Alias("-w");
    private static readonly Option<string> Entrypoint = CommonFlags.Text("--entrypoint", "Replace the entrypoint with this program");
    private static readonly Option<bool> Terminal = new("--tty", "-t")
    {
        Description = "Allocate a pseudo-TTY (default: if standard input and output are terminals)",
    };

    public static Command Make() => CommandFactory.Make(
        Name, "Run a one-off command in a new task with a service's image, settings, networks and volumes", RunAsync,
        Words, Env, Entrypoint, Terminal, User, Directory);

    private static async Task RunAsync(Session s, CancellationToken ct)
    {
        if (s.Flags.GetValue(Words) is not [{ Length: > 0 } stack, var key, .. var command])
        {
            throw new UserException("run needs a stack and a service, such as: swarmctl stack run shop web -- ./manage.py migrate");
        }
        List<Service> services = await StackCalls.SomeServicesAsync(s, stack, ct);
        Service service = services.Find(x => x.Spec.Annotations.Name == StackServiceNames.Of(stack, key))
            ?? services.Find(x => x.Spec.Annotations.Name == key)
            ?? throw new UserException($"stack {stack} has no service {key}: deploy it first; swarmctl stack services {stack} lists them");
        if (service.Spec.Task?.Container is null)
        {
            throw new UserException($"{service.Spec.Annotations.Name} does not run in a container; use swarmctl exec");
        }

        // A leader of an earlier release would start the command without waiting for this client.
        if (HostOptionRules.WhyNotAdmitted(SkepLabels.Run, await s.Names.AllNodesAsync(ct)) is not null)
        {
            throw new UserException("this command needs Skep 0.4 or later on all managers: upgrade them (swarmctl cluster upgrade)");
        }
        SwarmTask? latest = (await TaskWatch.TasksAsync(s, service.Id, ct)).Where(static task => task.NodeId.Length > 0)
            .OrderBy(static task => task.DesiredState).ThenBy(static task => task.Slot)
            .ThenByDescending(static task => task.Meta?.CreatedAt).FirstOrDefault();
        ServiceSpec spec = OneOffJobs.Of(service, latest?.NodeId);
        ApplyFlags(s, spec.Task.Container, command);
        Service job = await CreateAsync(s, spec, service.Spec.Annotations.Name, ct);
        await TemporaryService.UseAsync(s, job.Id, () => FollowAsync(s, job, ct));
    }

    private static void ApplyFlags(Session s, ContainerSpec container, string[] command)
    {
        container.Tty = s.Has(Terminal) ? s.Flags.GetValue(Terminal) : s.Around.InputIsTerminal() && s.Around.IsTerminal();
        container.User = s.Has(User) ? s.Flags.GetValue(User) : container.User;
        container.Dir = s.Has(Directory) ? s.Flags.GetValue(Directory) : container.Dir;
        if (s.Has(Entrypoint))
        {
            container.Command.Clear();
            container.Command.Add(s.Flags.GetValue(Entrypoint));
        }
        if (s.Has(Entrypoint) || command.Length > 0)
        {
            container.Args.Clear();
            container.Args.Add(command);
        }
        foreach (string variable in s.Flags.GetValue(Env) ?? [])
        {
            string name = variable.Split('=', 2)[0];
            container.Env.Where(present => present.Split('=', 2)[0] == name).ToList().ForEach(present => container.Env.Remove(present));
            if ((variable.Length > name.Length ? variable[(name.Length + 1)..] : s.Around.Variable(name)) is { } value)
            {
                // Nodes expand templates in variables.
                container.Env.Add($"{name}={value.Replace("{{", "{{\"{{\"}}", StringComparison.Ordinal)}");
            }
        }
    }

    private static async Task<Service> CreateAsync(Session s, ServiceSpec spec, string service, CancellationToken ct)
    {
        for (int number = 1; ; number++)
        {
            spec.Annotations.Name = OneOffJobs.NameOf(service, number);
            try
            {
                return (await s.Control.CreateServiceAsync(new() { Spec = spec }, cancellationToken: ct)).Service;
            }
            catch (RpcException e) when (e.StatusCode == StatusCode.AlreadyExists && number < OneOffJobs.MaxPerService)
            {
                // Another command is running.
            }
        }
    }

    private static async Task FollowAsync(Session s, Service job, CancellationToken ct)
    {
        await UntilAsync(s, job, TaskState.Assigned, PlacementTimeout, "no node has taken it", ct);
        SwarmTask task = await UntilAsync(s, job, TaskState.Starting, StartTimeout, "its node has not prepared it", ct);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(ct);
        Task<SwarmTask?> ended = UntilEndedAsync(s, task.Id, ending.Token);
        try
        {
            (ConnectionEnd? end, string cause) =
                task.Status.State == TaskState.Starting ? await RelayAsync(s, task, ended, ending.Token) : (null, "");
            if (end is not null)
            {
                CommandStreams.Conclude(s, end);
                return;
            }
            if (!ended.IsCompleted && task.Status.State == TaskState.Starting)
            {
                s.Around.Warn($"the connection to the task was lost ({cause}); waiting for its end. Until then, its output is in "
                    + $"swarmctl service logs -f {job.Spec.Annotations.Name}");
            }
            Conclude(s, await ended);
            if (s.ExitCode == 0)
            {
                // A script must not take half of a dump, or of a restore, for the whole.
                throw new UserException(
                    "the command has exited with 0, but its input or output may be incomplete: the connection was lost");
            }
        }
        finally
        {
            await ending.CancelAsync();
            await ((Task)ended).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static async Task<SwarmTask> UntilAsync(
        Session s, Service job, TaskState state, TimeSpan timeout, string failure, CancellationToken ct)
    {
        using var timer = new CancellationTokenSource(timeout, s.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(ct, timer.Token);
        try
        {
            return await TaskWatch.FirstAsync(s, job.Id, either.Token, state);
        }
        catch (Exception e) when (e is OperationCanceledException or RpcException && timer.IsCancellationRequested)
        {
            throw new UserException($"the command was not started: {failure} within {GoDuration.Format(timeout)}");
        }
    }

    // There is no end if the connection was lost, or the task has ended without a process to connect to.
    private static async Task<(ConnectionEnd? End, string Cause)> RelayAsync(
        Session s, SwarmTask task, Task<SwarmTask?> ended, CancellationToken ct)
    {
        using var abandoning = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var attach = new ExecRequest { Attach = true, Terminal = task.Spec.Container.Tty ? RawTerminal.Size() : null };
        Task<ConnectionEnd?> relaying = CommandStreams.RelayAsync(s, task.Id, attach, abandoning.Token);
        if (await Task.WhenAny(relaying, ended) == ended && !HasExited(await ended))
        {
            abandoning.CancelAfter(FailureDelay);
        }
        try
        {
            return (await relaying, "it was closed");
        }
        catch (Exception e) when (e is RpcException { StatusCode: not StatusCode.PermissionDenied } or OperationCanceledException
            && !ct.IsCancellationRequested)
        {
            // The task's state says what has become of the command.
            return (null, OneLine.Of((e as RpcException)?.Status.Detail ?? e.Message));
        }
    }

    private static async Task<SwarmTask?> UntilEndedAsync(Session s, string taskId, CancellationToken ct)
    {
        DateTimeOffset outageStart = s.Now;
        while (true)
        {
            DateTimeOffset attempt = s.Now;
            try
            {
                return await TaskWatch.EndAsync(s, taskId, ct);
            }
            catch (RpcException e) when (e.StatusCode is StatusCode.Unavailable or StatusCode.DeadlineExceeded)
            {
                // Giving up removes the job if a manager responds just then, which interrupts its command.
                outageStart = s.Now - attempt > SuccessfulWatch ? s.Now : outageStart;
                if (s.Now - outageStart > MaxOutage)
                {
                    throw new UserException(
                        $"no manager has responded for {GoDuration.Format(MaxOutage)}; task {taskId} may still be running");
                }
                await Task.Delay(RetryInterval, s.Time, ct);
            }
        }
    }

    private static bool HasExited(SwarmTask? task) => task?.Status is { State: TaskState.Complete } or { Container.ExitCode: not 0 };

    private static void Conclude(Session s, SwarmTask? ended) => s.ExitCode = ended switch
    {
        null => throw new UserException("the command's exit code is unknown: its job has been removed"),
        _ when HasExited(ended) => ended.Status.Container?.ExitCode ?? 0,
        _ => throw new UserException(
            $"the command did not run to its end: {WireNames.Of(ended.Status.State)}, {OneLine.Of(ended.Status.Err)}"),
    };
}
