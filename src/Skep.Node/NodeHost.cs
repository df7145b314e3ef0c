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
using Skep.Node.DataPaths;
using Skep.Node.Diagnosis;
using Skep.Node.Edge;
using Skep.Node.EngineSockets;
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

/// <summary>
/// Runs one node: bootstraps or joins a cluster, then runs the agent, the services, and the manager if the certificate has that role.
/// </summary>
public sealed partial class NodeHost(NodeOptions options, ILoggerFactory logs, TimeProvider time)
{
    private static readonly TimeSpan HandoverTime = TimeSpan.FromSeconds(30);

    private readonly ILogger _logger = logs.CreateLogger<NodeHost>();

    /// <summary>Runs until it is canceled, or its binaries are replaced.</summary>
    /// <returns>Whether the daemon must restart with the new binaries.</returns>
    /// <exception cref="NodeStartException">It cannot run, for a reason that the user can fix.</exception>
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
        var recentLog = new RecentLog(time);
        logs.AddProvider(recentLog);
        var state = new StateDirectory(options.StateDirectory);
        var restore = new Restore(options, state, time, logs.CreateLogger<Restore>());
        restore.CheckDirectory();
        CloneMark.Check(options.StateDirectory);
        if (options.ForceNewCluster)
        {
            ForcedCluster.Check(state);
        }
        CreateState(state);
        using var held = StateLock.Take(options.StateDirectory);
        var upgrade = new UpgradeDirectory(options.StateDirectory);
        await UpgradeWatch.WaitForReturnAsync(upgrade, time, ct);

        // After a reboot during an upgrade, no watchdog is running.
        UpgradeWatch.Start(options.StateDirectory, Path.Combine(AppContext.BaseDirectory, "swarmd"));
        using var engineApi = new EngineApiBackend(options);
        await using var operatorSocket = new OperatorSocket(options, engineApi, logs);
        try
        {
            byte[]? unlockKey = GivenUnlockKey();
            if (options.RestoreFrom is not null)
            {
                unlockKey = await restore.RunAsync(ct);
            }
            var keys = new NodeKeyFile(state, time, unlockKey);
            // --force-new-cluster is interactive, so report a missing key immediately instead of waiting.
            if (unlockKey is null && !options.ForceNewCluster && keys.IsLocked)
            {
                LogLocked(_logger, options.ControlSocket);
                upgrade.IsLocked = true;
                await operatorSocket.StartAsync();
                ReadyNotice.Send("waiting for the unlock key: swarmctl cluster unlock");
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
                await new ForcedCluster(state, time, logs.CreateLogger<ForcedCluster>())
                    .RunAsync(source.Current, keys, LocalAddress.Advertised(options), ct);
            }
            engineApi.Identity = source;
            await operatorSocket.StartAsync();
            await using var taskSockets = new TaskSockets(options, engineApi, logs, time);
            var node = new NodeContext(options, state, keys, source, time, logs)
            {
                TaskSockets = taskSockets,
                Diagnose = new NodeDiagnostics(options, recentLog).CollectAsync,
            };
            return await RunAsync(node, ct);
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
            ? await MetricsServer.StartAsync(address, logs, time)
            : null;
        using IDisposable? otlp = options.OtlpEndpoint is { } endpoint ? OtlpExport.Start(endpoint, source.Current.NodeId, logs) : null;
        await using var agent = new AgentHost(node, () => manager.AddressFromHere, manager.RenewExpiredCertificate);
        await agent.StartAsync(ct);
        await using var services = new NodeServiceHost();
        NodeContext withAgent = node with { Agent = agent.Agent, Traffic = agent.Traffic };
        await services.StartAsync(NodeServices.CreateOnNode(withAgent), agent.NewManagerConnector, ct);
        ReadyNotice.Send($"node {source.Current.NodeId} of cluster {source.Current.ClusterId}");
        await using var health = HealthWatch.Start(options, agent.ReportHealth, logs, time);
        var stopped = new TaskCompletionSource();
        await using CancellationTokenRegistration stopping = ct.Register(() => stopped.TrySetResult());
        Task first = await Task.WhenAny(stopped.Task, agent.Restart, agent.Failure, manager.Failure, services.Failure);
        if (first.IsFaulted)
        {
            // Fail-stop: a write that did not reach the disk must never be acknowledged.
            string what = first == agent.Failure ? "the agent" : first == manager.Failure ? "the manager" : "a service";
            throw new NodeStartException(
                $"{what} failed, so the node is stopping: {first.Exception!.InnerException!.Message}", first.Exception);
        }
        if (options.IsMachineStopping())
        {
            // The tasks may need the broker and the manager until they have stopped. These hand over their leaderships when disposed.
            await Task.WhenAny(agent.Agent.ShutDownAsync(OnShutdown), agent.Failure).Unwrap();
            return false;
        }
        LogStopping(_logger);
        return first == agent.Restart;
    }

    private void OnShutdown(TimeSpan limit)
    {
        LogShuttingDown(_logger, (int)limit.TotalSeconds);
        ReadyNotice.ExtendStop(limit + HandoverTime, "stopping the node's tasks");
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
            NodeIdentity created = ClusterBootstrap.Found(state, keys, time);
            keys.WriteDataKeys(DataKeys.Generate());
            LogBootstrapped(_logger, created.ClusterId);
            return created;
        }

        // A node that joins and then cannot start would stay in the cluster as UNKNOWN.
        await PreflightRun.CheckPortsAsync(options, ct);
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
    /// Whether the join token is for a different cluster than the state directory. That is only a warning: a unit file keeps its token for
    /// the life of the machine.
    /// </summary>
    internal static bool IsForAnother(RootCa root, NodeOptions options) =>
        JoinToken.TryParse(options.JoinToken, out JoinToken? token) && !token.RootDigest.AsSpan().SequenceEqual(root.Digest)
        && !NodeIdentityStore.WasRoot(new StateDirectory(options.StateDirectory), token.RootDigest);

    /// <summary>
    /// Rejects invalid options before anything is created. Otherwise the next start would continue with a cluster that was bootstrapped
    /// with the wrong flags.
    /// </summary>
    /// <exception cref="NodeStartException">An option is invalid, or conflicts with another.</exception>
    public static void Check(NodeOptions options)
    {
        _ = ListenAddress.Parse(options.RemoteApi, "--listen-remote-api");
        OperatorSocket.Check(options, options.EngineSocket());
        _ = options.ControlGroup is { } group ? SystemGroup.Find(group) : 0;
        _ = GenericResourceFlag.Parse(options.GenericResources);
        _ = HostAccessFlag.Parse(options.AllowHostAccess);
        DataPathFlags.Check(options);
        _ = EdgeSettings.Of(options);
        NodeServices.Check(options.ServiceFlags);
        _ = AddressPoolFlags.Read(options);
        Restore.CheckFlags(options);
        PreflightRun.CheckNames(options.IgnoredChecks);
        if (options is { JoinToken: not null, JoinAddress: null })
        {
            throw new NodeStartException(
                "--join-token needs --join-addr: specify the manager to join, for example --join-addr 192.0.2.1:4242");
        }
        if (options.JoinToken is { } token && !JoinToken.TryParse(token, out _))
        {
            throw new NodeStartException($"{JoinToken.InvalidMessage}; --join-token expects a token from swarmctl cluster inspect default");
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
                $"--state-dir {options.StateDirectory}: cannot create the directory: {e.Message}; choose a writable location", e);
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

    [LoggerMessage(EventId = 2002, Level = LogLevel.Information, Message = "Bootstrapped cluster {ClusterId}")]
    private static partial void LogBootstrapped(ILogger logger, string clusterId);

    [LoggerMessage(EventId = 2003, Level = LogLevel.Information, Message = "Joining the cluster at {Address}")]
    private static partial void LogJoining(ILogger logger, string address);

    [LoggerMessage(
        EventId = 2005,
        Level = LogLevel.Warning,
        Message = "{StateDirectory} belongs to cluster {ClusterId}, but --join-token is for a different root CA. Ignoring --join-addr and "
            + "--join-token. To join another cluster, use an empty --state-dir")]
    private static partial void LogOtherCluster(ILogger logger, string stateDirectory, string clusterId);

    [LoggerMessage(
        EventId = 2006,
        Level = LogLevel.Warning,
        Message = "This manager is locked and is waiting for its unlock key: run swarmctl --socket {ControlSocket} cluster unlock, "
            + "or start with --unlock-key")]
    private static partial void LogLocked(ILogger logger, string controlSocket);

    [LoggerMessage(EventId = 2007, Level = LogLevel.Information, Message = "This manager is unlocked")]
    private static partial void LogUnlocked(ILogger logger);

    [LoggerMessage(
        EventId = 2008,
        Level = LogLevel.Information,
        Message = "Ignoring --default-addr-pool and --default-addr-pool-mask-length, which apply only to a new cluster. "
            + "To show the current pools: swarmctl cluster inspect default --format json")]
    private static partial void LogPoolsKept(ILogger logger);

    [LoggerMessage(
        EventId = 2009, Level = LogLevel.Information, Message = "The machine is shutting down; stopping all tasks within {Seconds} s")]
    private static partial void LogShuttingDown(ILogger logger, int seconds);

    [LoggerMessage(EventId = 2004, Level = LogLevel.Information, Message = "Stopping; tasks keep running and are reattached on restart")]
    private static partial void LogStopping(ILogger logger);
}
