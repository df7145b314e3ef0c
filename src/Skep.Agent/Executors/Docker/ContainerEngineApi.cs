using Docker.DotNet.Models;
using Skep.Specs;

namespace Skep.Agent.Executors.Docker;

/// <summary>
/// Gives one task's container the node's Engine API in place of the engine's socket: the read-only API if its label asks for that, and
/// otherwise the full one.
/// </summary>
internal sealed class ContainerEngineApi(SwarmTask task, EngineServices services)
{
    private readonly EngineSocketBinds _binds =
        new(task, services.Options.Socket, services.Options.EngineApi?.PrivilegedPaths ?? [], HostPath.Resolve);

    /// <summary>Whether the container has this process's sockets. Otherwise they may be those of a daemon that has exited.</summary>
    public bool IsAttached { get; set; }

    /// <summary>Why a task has only the engine; empty if it has what it should.</summary>
    public string Remark { get; private set; } = "";

    private IEngineApiSockets? Sockets => services.Options.EngineApi;

    /// <exception cref="TaskRejectedException">The task asks for the read-only API, and cannot get it.</exception>
    public async Task AddToAsync(CreateContainerParameters request, CancellationToken ct)
    {
        IList<Mount> mounts = request.HostConfig!.Mounts!;
        IReadOnlyList<string> targets = _binds.Targets;
        if (_binds.IsReadOnly())
        {
            if ((await WhyNotVisibleAsync(ct) ?? await WhyNotListeningAsync(EngineApiAccess.ReadOnly, ct)) is { } why)
            {
                throw new TaskRejectedException($"read-only Engine API: {why}");
            }

            Bind(mounts, targets.Count > 0 ? targets : [EngineApiMounts.UsualSocket], Sockets!.PathOf(EngineApiAccess.ReadOnly));
        }
        else if (targets.Count > 0 && Sockets is not null)
        {
            if ((await WhyNotVisibleAsync(ct) ?? await WhyNotListeningAsync(EngineApiAccess.Full, ct)) is { } why)
            {
                Remark = $"the task has the engine's socket without the cluster's API: {why}";
                DockerLog.OnlyEngine(services.Logger, task.Id, why);
                return;
            }

            Bind(mounts, targets, Sockets.PathOf(EngineApiAccess.Full));
        }
    }

    /// <summary>Serves the sockets of a container that is about to start. An earlier daemon may have created it.</summary>
    /// <exception cref="TaskRejectedException">The container must not start.</exception>
    public async Task BeforeStartAsync(ContainerInspectResponse container, CancellationToken ct)
    {
        _ = _binds.IsReadOnly();
        foreach ((_, EngineApiAccess access) in MountsOf(container))
        {
            if (await WhyNotListeningAsync(access, ct) is { } why)
            {
                throw new TaskRejectedException($"Engine API: {why}");
            }
        }
    }

    /// <summary>Replaces the stale sockets in a container that an earlier daemon started.</summary>
    /// <returns>Why that failed; null if it succeeded or was not needed.</returns>
    public async Task<string?> ReattachAsync(ContainerInspectResponse container, CancellationToken ct)
    {
        if (IsAttached || container.State is not { Running: true } state)
        {
            return null;
        }

        foreach ((Mount mount, EngineApiAccess access) in MountsOf(container))
        {
            if (await WhyNotListeningAsync(access, ct) is { } why)
            {
                return why;
            }

            try
            {
                SocketRemount.Run(state.Pid, container.ID, mount.Source!, mount.Target!);
                DockerLog.SocketReattached(services.Logger, mount.Target!, task.Id);
            }
            catch (IOException e)
            {
                DockerLog.SocketLost(services.Logger, mount.Target!, task.Id, e.Message);
                return e.Message;
            }
        }

        IsAttached = true;
        return null;
    }

    // Tasks share the socket's file. A read-only mount allows connections, but no change of its mode.
    private static void Bind(IList<Mount> mounts, IReadOnlyList<string> targets, string source)
    {
        foreach (Mount replaced in mounts.Where(mount => mount.Type == "bind" && targets.Contains(mount.Target)).ToList())
        {
            mounts.Remove(replaced);
        }

        foreach (string target in targets)
        {
            mounts.Add(new() { Type = "bind", Source = source, Target = target, ReadOnly = true });
        }
    }

    private IEnumerable<(Mount Mount, EngineApiAccess Access)> MountsOf(ContainerInspectResponse container) =>
        from mount in container.HostConfig?.Mounts ?? []
        from access in Enum.GetValues<EngineApiAccess>()
        where Sockets is not null && mount.Source == Sockets.PathOf(access)
        select (mount, access);

    private async Task<string?> WhyNotVisibleAsync(CancellationToken ct) =>
        Sockets is null ? "this node does not serve it"
        : await EngineMountNamespace.WhyNotSharedAsync(services.Options.Socket, ct) is { } why
        ? $"the engine cannot see this node's files, because {why}; run swarmd as root, in the engine's mount namespace"
        : null;

    private async Task<string?> WhyNotListeningAsync(EngineApiAccess access, CancellationToken ct)
    {
        try
        {
            await Sockets!.ListenAsync(access, ct);
            return null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return e.Message;
        }
    }
}
