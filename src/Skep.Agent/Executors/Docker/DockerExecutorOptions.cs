using Skep.Specs.Labels;

namespace Skep.Agent.Executors.Docker;

/// <summary>The settings for the engine, and for the files that containers get.</summary>
public sealed record DockerExecutorOptions
{
    /// <summary>The path of the engine's unix socket: Docker's, or Podman's compatible one.</summary>
    public string Socket { get; init; } = "/var/run/docker.sock";

    /// <summary>
    /// The node's state directory. Containers have it as a label, so that a restarted node recognizes its own. Secrets and configs are on a
    /// tmpfs below it while a task exists.
    /// </summary>
    public required string StateDirectory { get; init; }

    /// <summary>The node's Engine API for containers; null if it serves none.</summary>
    public IEngineApiSockets? EngineApi { get; init; }

    /// <summary>The host options that containers may have.</summary>
    public HostAccess AllowedHostAccess { get; init; }

    /// <summary>The maximum number of requests to the engine at the same time, without pulls.</summary>
    public int MaxRequests { get; init; } = 24;

    /// <summary>Returns the managers, in the order in which to try them for an image of the cluster.</summary>
    public Func<IEnumerable<ImageSource>> ImageSources { get; init; } = static () => [];

    /// <summary>The maximum number of images pulled or loaded at the same time.</summary>
    public int MaxPulls { get; init; } = 3;

    public TimeProvider Time { get; init; } = TimeProvider.System;
}
