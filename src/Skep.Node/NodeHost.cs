using Docker.Swarmkit.V1;
using Microsoft.Extensions.Logging;
using Skep.Identity;
using Skep.Identity.Certificates;
using Skep.Identity.Files;
using Skep.Identity.Joining;
using Skep.Identity.Keys;
using Skep.Identity.Tokens;
using Skep.Linux;
using Skep.Manager.Certificates;
using Skep.Node.Addresses;
using Skep.Node.Agents;
using Skep.Node.Listeners;
using Skep.Node.Services;
using Skep.Node.Locking;
using Skep.Node.Managers;
using Skep.Node.Metrics;
using Skep.Node.Preflight;
using Skep.Node.Recovery;
using Skep.Node.StateFiles;
using Skep.Node.Upgrades;

namespace Skep.Node;

/// <summary>One machine's life in the cluster: it founds or joins, manages if its certificate says so, and works.</summary>
public sealed partial class NodeHost(NodeOptions options, ILoggerFactory logs, TimeProvider time)
{
    private readonly ILogger _logger = logs.CreateLogger<NodeHost>();

    /// <summary>Runs until it is cancelled, or until the node's programs are exchanged.</summary>
    /// <returns>Whether the daemon is to start again, with the programs that are in its folder by then.</returns>
    /// <exception cref="NodeStartException">It cannot run, for a reason that its user can mend.</exception>
    public async Task<bool> RunAsync(CancellationToken ct)
    {
        try
        {
            return await RunNodeAsync(ct);
        }
        catch (NodeStartException e)
        {
            new UpgradeDirectory(options.StateDirectory).Explain(e.Message);
            throw;
        }
    }

    private async Task<bool> RunNodeAsync(CancellationToken ct)
    {
        Check(options);
        var state = new StateDirectory(options.StateDirectory);
        var restore = new Restore(options, state, time, logs.CreateLogger<Restore>());
        restore.CheckDirectory();
        if (options.ForceNewCluster)
        {
            ForcedCluster.Check(state);
        }
        CreateState(state);
        using var held = StateLock.Take(options.StateDirectory);
        var upgrade = new UpgradeDirectory(options.StateDirectory);
        await UpgradeWatch.WaitForReturnAsync(upgrade, time, ct);

        // After a restart of the machine in the middle of an upgrade, nobody watches.
        UpgradeWatch.Start(options.StateDirectory, Path.Combine(AppContext.BaseDirectory, "swarmd"));
        try
        {
            byte[]? unlockKey = GivenUnlockKey();
            if (options.RestoreFrom is not null)
            {
                unlockKey = await restore.RunAsync(ct);
            }
            var keys = new NodeKeyFile(state, time, unlockKey);
            // Who forces a new cluster is there, and is told at once what is missing.
            if (unlockKey is null && !options.ForceNewCluster && keys.IsLocked)
            {
                LogLocked(_logger, options.ControlSocket);
                upgrade.IsLocked = true;
                ReadyNotice.Send("waits for its unlock key: swarmctl cluster unlock");
                keys = await LockedNode.WaitAsync(
                    options.ControlSocket, options.ControlGroup, key => new NodeKeyFile(state, time, key), logs, time, ct);
                upgrade.IsLocked = false;
                LogUnlocked(_logger);
            }
            if (AddressPoolFlags.AreGiven(options) && (options.JoinAddress is not null || NodeIdentityStore.LoadRoot(state) is not null)
                && !ClusterBootstrap.IsUnderWay(state))
            {
                LogPoolsKept(_logger);
            }
            var source = new NodeIdentitySource(await IdentifyAsync(state, keys, ct));
            LogStarted(_logger, source.Current.NodeId, source.Current.ClusterId, source.Current.Role);
            if (options.ForceNewCluster)
            {
                await new ForcedCluster(state, logs.CreateLogger<ForcedCluster>())
                    .RunAsync(source.Current, keys, LocalAddress.Advertised(options), ct);
            }
            return await RunAsync(new NodeContext(options, state, keys, source, time, logs), ct);
        }
        catch (KeyLockedException e)
        {
            throw new NodeStartException(
                $"this manager is locked: {e.Message}; start it with --unlock-key SWMKEY-1-… (another manager's `swarmctl cluster "
                + "unlock-key default` shows it)",
                e);
        }
        catch (Exception e) when (e is CertificateException or InvalidDataException)
        {
            throw new NodeStartException(e.Message, e);
        }
    }

    private async Task<bool> RunAsync(NodeContext node, CancellationToken ct)
    {
        NodeIdentitySource source = node.Identity;
        await using var manager = new ManagerLifecycle(node, () => ManagerHost.StartAsync(node, ct));
        await manager.StartAsync();
        await using MetricsServer? metrics = options.MetricsAddress is { } address
            ? await MetricsServer.StartAsync(address, logs)
            : null;
        using IDisposable? otlp = options.OtlpEndpoint is { } endpoint ? OtlpExport.Start(endpoint, source.Current.NodeId, logs) : null;
        await using var agent = new AgentHost(node, () => manager.AddressFromHere, manager.RenewExpiredCertificate);
        agent.Start();
        await using var services = new NodeServiceHost();
        await services.StartAsync(NodeServices.CreateOnNode(node), agent.NewManagerConnector, ct);
        ReadyNotice.Send($"node {source.Current.NodeId} of cluster {source.Current.ClusterId}");
        await using var health = HealthWatch.Start(
            options,
            found => agent.ReportHealth(new() { Findings = { found.Select(static result => result.ToFinding()) } }),
            logs,
            time);
        var stopped = new TaskCompletionSource();
        await using CancellationTokenRegistration stopping = ct.Register(() => stopped.TrySetResult());
        Task first = await Task.WhenAny(stopped.Task, agent.Restart, agent.Failure, manager.Failure, services.Failure);
        if (first.IsFaulted)
        {
            // Fail stop: what the disk did not take must not be answered for.
            string what = first == agent.Failure ? "agent" : first == manager.Failure ? "manager" : "node's service";
            throw new NodeStartException(
                $"this {what} cannot go on and the node stops: {first.Exception!.InnerException!.Message}", first.Exception);
        }
        LogStopping(_logger);
        return first == agent.Restart;
    }

    private async Task<NodeIdentity> IdentifyAsync(StateDirectory state, NodeKeyFile keys, CancellationToken ct)
    {
        if (NodeIdentityStore.Load(state, keys, time.GetUtcNow(), allowExpired: true) is { } known)
        {
            if (IsForAnother(known.Root, options))
            {
                LogOtherCluster(_logger, options.StateDirectory, known.ClusterId);
            }
            return known;
        }
        if (options.JoinAddress is null)
        {
            NodeIdentity founder = ClusterBootstrap.Found(state, keys, time);
            keys.WriteDataKeys(DataKeys.Generate());
            LogFounded(_logger, founder.ClusterId);
            return founder;
        }
        JoinToken? token = options.JoinToken is not null && JoinToken.TryParse(options.JoinToken, out JoinToken? parsed) ? parsed : null;
        LogJoining(_logger, options.JoinAddress);
        var client = new NodeCertificateClient(state, keys, () => options.JoinAddress, time, logs.CreateLogger<NodeCertificateClient>());
        try
        {
            return await client.JoinAsync(token, NodeSpec.Types.Availability.Active, ct);
        }
        catch (JoinRefusedException e)
        {
            throw new NodeStartException(e.Message, e);
        }
        catch (FormatException e)
        {
            throw new NodeStartException($"--join-addr: {e.Message}", e);
        }
    }

    /// <summary>
    /// Whether the flags ask to join another cluster than the state directory's. That is said, not refused: a unit file keeps
    /// its token for as long as the machine lives, also past a rotation of the cluster's root.
    /// </summary>
    internal static bool IsForAnother(RootCa root, NodeOptions options) =>
        JoinToken.TryParse(options.JoinToken, out JoinToken? token) && !token.RootDigest.AsSpan().SequenceEqual(root.Digest);

    /// <summary>
    /// Refuses wrong options before anything is made: a cluster founded by a start with a wrong flag would be gone on with by the next,
    /// right one.
    /// </summary>
    /// <exception cref="NodeStartException">An option is wrong, or does not go with another.</exception>
    public static void Check(NodeOptions options)
    {
        _ = ListenAddress.Parse(options.RemoteApi, "--listen-remote-api");
        _ = NodeExecutors.EngineSocket(options.EngineAddress);
        _ = options.ControlGroup is { } group ? SystemGroup.Find(group) : 0;
        _ = GenericResourceFlag.Parse(options.GenericResources);
        NodeServices.Check(options.ServiceFlags);
        _ = AddressPoolFlags.Read(options);
        Restore.CheckFlags(options);
        PreflightRun.CheckNames(options.IgnoredChecks);
        if (options is { JoinToken: not null, JoinAddress: null })
        {
            throw new NodeStartException(
                "--join-token needs --join-addr: name the manager to join, for instance --join-addr 192.0.2.1:4242");
        }
        if (options.JoinToken is { } token && !JoinToken.TryParse(token, out _))
        {
            throw new NodeStartException($"{JoinToken.InvalidMessage}; --join-token takes one that swarmctl cluster inspect default shows");
        }
    }

    private void CreateState(StateDirectory state)
    {
        try
        {
            if (options.RestoreFrom is null)
            {
                state.Create();
            }
            else
            {
                // Only for the lock: a restore that is refused leaves the directory empty, so that it can be repeated.
                WholeFile.MakeOwnerOnlyDirectory(state.Root);
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new NodeStartException(
                $"--state-dir {options.StateDirectory}: it cannot be made: {e.Message}; choose a directory that you may write", e);
        }
    }

    private byte[]? GivenUnlockKey()
    {
        try
        {
            return options.UnlockKey is null ? null : UnlockKey.Parse(options.UnlockKey);
        }
        catch (FormatException e)
        {
            throw new NodeStartException($"--unlock-key: {e.Message}", e);
        }
    }

    [LoggerMessage(EventId = 2001, Level = LogLevel.Information, Message = "Node {NodeId} of cluster {ClusterId} starts as {Role}")]
    private static partial void LogStarted(ILogger logger, string nodeId, string clusterId, NodeRole role);

    [LoggerMessage(EventId = 2002, Level = LogLevel.Information, Message = "Founded cluster {ClusterId}")]
    private static partial void LogFounded(ILogger logger, string clusterId);

    [LoggerMessage(EventId = 2003, Level = LogLevel.Information, Message = "Joining the cluster of {Address}")]
    private static partial void LogJoining(ILogger logger, string address);

    [LoggerMessage(
        EventId = 2005,
        Level = LogLevel.Warning,
        Message = "{StateDirectory} belongs to cluster {ClusterId}, and --join-token is of another root: --join-addr and --join-token "
            + "are not looked at. To join another cluster, give a --state-dir that is empty")]
    private static partial void LogOtherCluster(ILogger logger, string stateDirectory, string clusterId);

    [LoggerMessage(
        EventId = 2006,
        Level = LogLevel.Warning,
        Message = "This manager is locked and waits for its unlock key: give it with swarmctl --socket {ControlSocket} cluster unlock, "
            + "or start with --unlock-key")]
    private static partial void LogLocked(ILogger logger, string controlSocket);

    [LoggerMessage(EventId = 2007, Level = LogLevel.Information, Message = "This manager is unlocked")]
    private static partial void LogUnlocked(ILogger logger);

    [LoggerMessage(
        EventId = 2008,
        Level = LogLevel.Information,
        Message = "--default-addr-pool and --default-addr-pool-mask-length count when a cluster is founded; this one keeps the pools it "
            + "has (swarmctl cluster inspect default --format json shows them)")]
    private static partial void LogPoolsKept(ILogger logger);

    [LoggerMessage(EventId = 2004, Level = LogLevel.Information, Message = "Stopping; tasks go on and are found again")]
    private static partial void LogStopping(ILogger logger);
}
