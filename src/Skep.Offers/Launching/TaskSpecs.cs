using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Skep.Api;
using Skep.Mesos;
using Skep.Offers.Holdings;
using Skep.Scheduling;
using Skep.Specs;
using Skep.V1;

namespace Skep.Offers.Launching;

/// <summary>Translates a framework's task to one of the cluster.</summary>
internal static class TaskSpecs
{
    public const string Shell = "/bin/sh";

    // Mesos's own default. It means "no particular user", so such a task gets a user id of its own.
    private const string Nobody = "nobody";
    private const long MaxGraceSeconds = 7 * 24 * 3600;

    /// <summary>Makes the spec, the ports and the networks of a task that has passed <see cref="TaskRules"/>.</summary>
    /// <exception cref="LaunchRefusedException">Skep cannot run the task, or must not.</exception>
    /// <exception cref="FormatException">A limit is not a number.</exception>
    public static SwarmTask Translate(TaskInfo info, Bundle resources, Launcher launcher)
    {
        bool isContainer = info.Container is { Type: ContainerInfo.Types.Type.Docker } or { Mesos.Image: not null };

        // What a task takes of a reservation is held by the reservation already.
        Quantities reserves = resources.Unreserved.Quantities;
        var task = new SwarmTask
        {
            ServiceAnnotations = new(),
            Spec = new()
            {
                Resources = new()
                {
                    Reservations = new() { NanoCpus = reserves.NanoCpus, MemoryBytes = reserves.MemoryBytes },
                    Limits = LimitsOf(info, resources.Whole.Quantities, isContainer),
                },
                Restart = new() { Condition = RestartPolicy.Types.RestartCondition.None },
            },
        };
        if (isContainer)
        {
            ContainerSpecs.Fill(task, info, resources.Whole.Ports, launcher);
        }
        else
        {
            task.Spec.Generic = ProcessRuntime.Pack(ProcessOf(info, launcher));
            Publish(task, OnHost(resources.Whole.Ports));
        }
        HealthChecks.AddTo(task, info.HealthCheck);
        return task;
    }

    /// <summary>Ports on which the task itself listens.</summary>
    public static IEnumerable<PortConfig> OnHost(PortSet ports) =>
        ports.Ports.Select(static port => new PortConfig { PublishedPort = (uint)port, TargetPort = (uint)port });

    public static void Publish(SwarmTask task, IEnumerable<PortConfig> ports)
    {
        foreach (PortConfig port in ports)
        {
            port.PublishMode = PortConfig.Types.PublishMode.Host;
            (task.Endpoint ??= new()).Ports.Add(port);
        }
    }

    /// <summary>Agents expand Go's templates in some fields. This escapes a string, so that it stays literal.</summary>
    public static string Literal(string text) => text.Replace("{{", "{{\"{{\"}}", StringComparison.Ordinal);

    /// <summary>The task's own variables, and those that Mesos sets.</summary>
    public static IEnumerable<string> EnvironmentOf(TaskInfo info, Launcher launcher, params IEnumerable<string> more)
    {
        List<string> own = [.. VariablesOf(info.Command)];
        string[] added =
        [
            $"MESOS_FRAMEWORK_ID={Literal(launcher.Framework.Id.Value)}",
            $"MESOS_EXECUTOR_ID={Literal(info.TaskId.Value)}",
            $"MESOS_SLAVE_ID={info.AgentId.Value}",
            .. more,
        ];
        return own.Concat(added.ExceptBy(own.Select(NameOf), NameOf));

        static string NameOf(string variable) => variable.Split('=')[0];
    }

    private static IEnumerable<string> VariablesOf(CommandInfo command) => (command.Environment?.Variables_ ?? []).Select(static v =>
        v.Secret is not null ? throw new LaunchRefusedException($"Skep does not read the secret of the variable {UserText.Short(v.Name)}")
        : v.Name.Length == 0 || v.Name.Contains('=', StringComparison.Ordinal)
        ? throw new LaunchRefusedException($"'{UserText.Short(v.Name)}' is not a valid variable name")
        : $"{v.Name}={Literal(v.Value)}");

    /// <summary>The program and its arguments. Without a shell, Mesos's arguments begin with the program's name.</summary>
    public static string[] ArgumentsOf(CommandInfo command) =>
        command.Value.Length == 0 ? throw new LaunchRefusedException("its command has no value")
        : command.Shell ? [Shell, "-c", command.Value]
        : [command.Value, .. command.Arguments.Skip(1)];

    public static Duration GraceOf(TaskInfo info, int usualSeconds) =>
        Duration.FromTimeSpan(GraceOf(info.KillPolicy) ?? TimeSpan.FromSeconds(usualSeconds));

    public static TimeSpan? GraceOf(KillPolicy? policy) =>
        policy?.GracePeriod is { } grace ? TimeSpan.FromSeconds(Math.Clamp(grace.Nanoseconds / 1e9, 0, MaxGraceSeconds)) : null;

    private static ProcessSpec ProcessOf(TaskInfo info, Launcher launcher)
    {
        if (info.Container is { } container && (container.Volumes.Count > 0 || container.NetworkInfos.Any(static n => n.Name.Length > 0)))
        {
            throw new LaunchRefusedException("a task without an image can have neither volumes nor named networks");
        }
        string user = info.Command.User.Length > 0 ? info.Command.User : launcher.Framework.User;
        if (user is not ("" or Nobody))
        {
            launcher.RequireHost($"running as the host's user '{UserText.Short(user)}'", $"use the user '{Nobody}'");
        }
        return new()
        {
            Command = { Fetcher.PrefixFor(info.Command), ArgumentsOf(info.Command) },
            Env = { EnvironmentOf(info, launcher) },
            User = user == Nobody ? "" : user,
            Hostname = Literal(info.Container?.Hostname ?? ""),
            StopGracePeriod = GraceOf(info, usualSeconds: 3),
        };
    }

    // As with Mesos's defaults, a container cannot use more memory than it requests, and a process can.
    private static Resources LimitsOf(TaskInfo info, Quantities asked, bool isContainer)
    {
        var limits = new Resources { MemoryBytes = isContainer ? asked.MemoryBytes : 0 };
        foreach ((string name, Scalar limit) in info.Limits)
        {
            long min = name switch
            {
                ResourceMessages.Cpus => asked.NanoCpus,
                ResourceMessages.Memory => asked.MemoryBytes,
                _ => throw new LaunchRefusedException($"it has a limit of '{UserText.Short(name)}': expected cpus or mem"),
            };
            long amount = double.IsPositiveInfinity(limit.Value) ? 0 : ResourceMessages.Amount(name, limit.Value);
            if (double.IsFinite(limit.Value) && amount < min)
            {
                throw new LaunchRefusedException($"its limit of {name} is below its request");
            }
            (limits.NanoCpus, limits.MemoryBytes) =
                name == ResourceMessages.Cpus ? (amount, limits.MemoryBytes) : (limits.NanoCpus, amount);
        }
        return limits;
    }
}
