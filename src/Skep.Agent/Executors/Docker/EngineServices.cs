using Microsoft.Extensions.Logging;
using Skep.Agent.Executors.Docker.Images;
using Skep.Agent.Executors.Docker.Podman;

namespace Skep.Agent.Executors.Docker;

/// <summary>The objects that all controllers of an engine share.</summary>
internal sealed record EngineServices(
    DockerExecutorOptions Options,
    EngineClient Engine,
    BuiltInClients BuiltInClients,
    EngineEvents Events,
    EngineHealth Health,
    NodeImages Images,
    LogRotation LogRotation,
    TaskFiles Files,
    StopMarks StopMarks,
    StopMarks UnhealthyMarks,
    StopMarks InputMarks,
    EngineOverlays Overlays,
    ResolverFiles Resolvers,
    ILogger Logger)
{
    public DiskInspections Disks { get; } = new(Options.Time);

    public AttachmentRequests Attachments { get; } = new();

    public PodmanPorts PodmanPorts { get; } = new(Engine, Options.Time, Logger);
}
