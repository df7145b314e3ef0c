using Docker.Swarmkit.V1;
using Skep.Agent.Tasks;
using Skep.Api;
using Skep.Specs;
using Skep.Specs.Labels;
using Engine = Docker.DotNet.Models;
using Version = System.Version;

namespace Skep.Agent.Executors.Docker;

/// <summary>
/// Converts a task to the engine's request for a new container. Every field in the spec is either used or rejected by name. Source for the
/// meaning of the fields: moby/moby daemon/cluster/executor/container/container.go.
/// </summary>
internal static class ContainerRequest
{
    private static readonly Version StartIntervalSince = new(1, 44);

    /// <summary>Converts the task.</summary>
    /// <param name="task">A task for the container runtime, with its templates expanded.</param>
    /// <param name="stateDirectory">The node's state directory, for the container's label.</param>
    /// <param name="files">The bind mounts of the task's secrets and configs.</param>
    /// <param name="version">The version of the engine's API.</param>
    /// <exception cref="TaskRejectedException">A field is not supported; the message names it.</exception>
    public static Engine.CreateContainerParameters Of(
        SwarmTask task, string stateDirectory, IReadOnlyList<Engine.Mount> files, Version version)
    {
        ContainerSpec spec = task.Spec.Container;
        if (spec.Image.Length == 0)
        {
            throw new TaskRejectedException("image: an image name is required");
        }

        return new Engine.CreateContainerParameters
        {
            Name = ObjectNames.Of(task),
            Image = ImageReference.InEngine(spec.Image),
            Labels = ContainerLabels.Of(task, stateDirectory),
            StopSignal = Given(spec.StopSignal),
            StopTimeout = spec.StopGracePeriod is { } grace ? ContainerStop.WholeSeconds(grace.ToTimeSpan()) : null,
            Tty = spec.Tty,
            OpenStdin = spec.OpenStdin,
            StdinOnce = SkepLabels.Of(task)[SkepLabels.Run] is not null,
            User = Given(spec.User),
            Env = [.. spec.Env, .. GenericResourceEnv.Of(task)],
            Hostname = Given(spec.Hostname),
            WorkingDir = Given(spec.Dir),
            ExposedPorts = ContainerPorts.Exposed(task)!,
            Healthcheck = Healthcheck(spec.Healthcheck, version)!,
            Entrypoint = spec.Command.Count > 0 ? [.. spec.Command] : null!,
            Cmd = spec.Args.Count > 0 ? [.. spec.Args] : null!,
            HostConfig = HostSettings.Of(task, files, version),
        };
    }

    // Null fields are omitted from the request, although their type says that they are never null. An empty list of arguments would replace
    // the image's.
    private static string Given(string text) => text.Length > 0 ? text : null!;

    private static Engine.HealthcheckConfig? Healthcheck(HealthConfig? health, Version version)
    {
        if (health is null)
        {
            return null;
        }

        // Docker's managers send 0 for durations that are not set. The engine also takes 0 for "as in the image".
        TimeSpan? startInterval = health.StartInterval?.ToTimeSpan() is { Ticks: not 0 } given ? given : (TimeSpan?)null;
        if (startInterval is not null && version < StartIntervalSince)
        {
            throw new TaskRejectedException(
                $"healthcheck start interval: the engine's API {version} does not support it; it needs {StartIntervalSince}");
        }

        return new Engine.HealthcheckConfig
        {
            Test = health.Test.Count > 0 ? [.. health.Test] : null!,
            Interval = health.Interval?.ToTimeSpan(),
            Timeout = health.Timeout?.ToTimeSpan(),
            StartPeriod = health.StartPeriod?.ToTimeSpan(),
            StartInterval = startInterval,
            Retries = health.Retries == 0 ? null : health.Retries,
        };
    }
}
