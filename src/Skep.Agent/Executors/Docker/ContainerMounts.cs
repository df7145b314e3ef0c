using System.Formats.Tar;
using Docker.DotNet.Models;
using Docker.Swarmkit.V1;
using Skep.Agent.Displays;
using Skep.Api;

namespace Skep.Agent.Executors.Docker;

/// <summary>The files that the node writes for one task's container: secrets, configs, the display and <c>resolv.conf</c>.</summary>
internal sealed class ContainerMounts(SwarmTask task, ITaskDependencies dependencies, ContainerOverlays overlays, EngineServices services)
{
    // Browsers crash with the engine's 64 MiB. Only what is used takes memory, and a mount of the spec takes precedence.
    private const long GuiShmBytes = 2L << 30;

    public void AddDisplay(CreateContainerParameters request)
    {
        if (dependencies.Display is { } display)
        {
            request.Env = [.. request.Env ?? [], .. display.Environment];
            request.HostConfig!.ShmSize = GuiShmBytes;
            request.HostConfig!.Mounts!.Add(
                new global::Docker.DotNet.Models.Mount
                {
                    Type = "bind",
                    Source = display.Directory,
                    Target = TaskDisplay.Target,
                    ReadOnly = true,
                });
        }
    }

    // Without the file, queries reach the same server through the engine's proxy.
    public async Task AddResolverAsync(CreateContainerParameters request, CancellationToken ct)
    {
        if (overlays.Gateway is { } server && services.Resolvers.AreReadable
            && ResolverFiles.AppliesTo(task.Spec.Container, request.HostConfig!.Mounts!.Select(static m => m.Target))
            && await EngineMountNamespace.WhyNotSharedAsync(services.Options.Socket, ct) is null)
        {
            services.Resolvers.Write(task, server);
            request.HostConfig.Mounts!.Add(new()
            {
                Type = "bind",
                Source = services.Resolvers.PathOf(task.Id),
                Target = ResolverFiles.Target,
                ReadOnly = task.Spec.Container.ReadOnly,
            });
        }
    }

    /// <summary>Writes <c>resolv.conf</c> again, if the container mounts it.</summary>
    public void RestoreResolver(ContainerInspectResponse container)
    {
        if (overlays.Gateway is { } server
            && container.HostConfig?.Mounts?.Any(m => m.Source == services.Resolvers.PathOf(task.Id)) == true)
        {
            services.Resolvers.Write(task, server);
        }
    }

    /// <summary>Lets any user of the container write to a framework's sandbox, which the engine creates for root.</summary>
    public async Task OpenSandboxAsync(ContainerFiles files, CancellationToken ct)
    {
        if (FrameworkTasks.FrameworkOf(task) is null
            || !task.Spec.Container.Mounts.Any(static m => m is { Source: "", Target: FrameworkTasks.Sandbox }))
        {
            return;
        }
        using var archive = new MemoryStream();
        await using (var writer = new TarWriter(archive, leaveOpen: true))
        {
            var entry = new UstarTarEntry(TarEntryType.Directory, Path.GetFileName(FrameworkTasks.Sandbox)) { Mode = (UnixFileMode)0x1FF };
            await writer.WriteEntryAsync(entry, ct);
        }
        archive.Position = 0;
        await files.ExtractAsync(Path.GetDirectoryName(FrameworkTasks.Sandbox)!, archive, ct);
    }

    public async Task WriteFilesAsync(CancellationToken ct)
    {
        if (!TaskFiles.Any(task) && dependencies.Display is null)
        {
            return;
        }

        await DisplayStart.WaitAsync(dependencies.Display, ct);

        if (await EngineMountNamespace.WhyNotSharedAsync(services.Options.Socket, ct) is { } why)
        {
            throw new TaskRejectedException(
                $"secrets, configs and displays: the engine cannot see this node's files, because {why}; run both in the same mount "
                + "namespace");
        }

        if (TaskFiles.Any(task))
        {
            services.Files.Write(task, dependencies);
        }
    }
}
