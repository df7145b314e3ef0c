using System.Diagnostics.CodeAnalysis;
using Docker.Swarmkit.V1;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.Extensions.Logging;
using Skep.Agent.Channels;
using Skep.Agent.Connections;
using Skep.Agent.Displays;
using Skep.Agent.Endpoints;
using Skep.Agent.Executors;
using Skep.Agent.Logs;
using Skep.Agent.Metering;
using Skep.Agent.Session;
using Skep.Agent.Tasks;
using Skep.Api;
using Skep.Identity.Files;
using Skep.Networking;
using Skep.Networking.Model;
using Skep.V1;

namespace Skep.Agent;

/// <summary>
/// The agent of a node: it registers with a manager, runs the tasks that it is assigned, and reports their states. It works with every
/// manager that speaks docker.swarmkit.v1, including Docker Engine.
/// </summary>
/// <param name="executor">Runs the tasks; the caller disposes it.</param>
[SuppressMessage(
    "Reliability", "CA1001", Justification = "Without a wait handle, neither needs disposal, and Leave may be called at any time.")]
public sealed class NodeAgent(AgentOptions options, IExecutor executor, ILogger<NodeAgent> logger)
{
    private static readonly TimeSpan DescribePeriod = TimeSpan.FromSeconds(20);

    private readonly NodeDescriber _describer = new(executor, options);
    private readonly StatusReports _reports = new(options.Time);
    private readonly HealthReports _health = new(options.Time);
    private readonly TaskCompletionSource _ready = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _shutdownAnnounced = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource<Worker> _worker = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly SemaphoreSlim _refresh = new(0, 1);
    private readonly CancellationTokenSource _leaving = new();
    private readonly Lock _gate = new();
    private NodeEndpoints? _endpoints;
    private volatile NodeDescription? _description;
    private volatile Node? _node;

    /// <summary>The engine labels for the kinds of display that this node supports.</summary>
    public static IReadOnlyDictionary<string, string> DisplayLabels => TaskDisplays.LabelsOfNode();

    /// <summary>The longest time that <see cref="ShutDownAsync"/> takes, whatever the tasks' grace periods.</summary>
    public static TimeSpan MaxShutdownTime => MachineShutdown.MaxStopTime + MachineShutdown.HeadStart + 2 * MachineShutdown.ManagerTimeout;

    /// <summary>Completes when a manager has accepted the node for the first time.</summary>
    public Task Ready => _ready.Task;

    /// <summary>The node's own object, as a manager last sent it.</summary>
    public Node? Node => _node;

    /// <summary>The keys that the cluster's nodes share for their networks, as a manager last sent them.</summary>
    public IReadOnlyList<EncryptionKey> NetworkBootstrapKeys { get; private set; } = [];

    /// <summary>The node's networking. It has no data path until the caller sets one, and is disposed when the agent ends.</summary>
    public NodeNetwork Network => Endpoints.Network;

    /// <summary>The agent's sessions, for services that call the leader.</summary>
    public AgentSessions Sessions { get; } = new();

    /// <summary>The number of statuses that no manager has acknowledged yet.</summary>
    public int UnreportedCount => _reports.Count;

    private NodeEndpoints Endpoints
    {
        get
        {
            lock (_gate)
            {
                return _endpoints ??= new(
                    new NodeNetworkOptions
                    {
                        Directory = options.Directory,
                        NodeId = options.NodeId,
                        OwnPorts = options.OwnPorts,
                        WireGuardPort = options.WireGuardPort,
                        OnLabelsChanged = RefreshDescription,
                        OnProblems = _health.SetNetwork,
                        OnPorts = options.OnPorts,
                        IsRouter = options.IsRouter,
                        ServeTraffic = options.ServeTraffic,
                        Time = options.Time,
                    },
                    () => options.IsRouter || File.Exists(options.DataPlaneSocket),
                    Sessions,
                    () => _description,
                    options.Random,
                    logger);
            }
        }
    }

    /// <summary>Reports this machine's problems to the managers, now and at the start of each session.</summary>
    public void ReportHealth(NodeHealthReport report) => _health.Set(report);

    /// <summary>Replaces the findings about full disks, which are reported together with those of <see cref="ReportHealth"/>.</summary>
    public void ReportDisks(IReadOnlyList<CheckFinding> findings) => _health.SetDisks(findings);

    /// <summary>Replaces the problems of this machine's data plane, which are reported with those of the node's networking.</summary>
    public void ReportDataPlane(IReadOnlyList<NetworkProblem> problems) => _health.SetDataPlane(problems);

    /// <summary>Checks immediately whether the node's description has changed, for example because of a new certificate.</summary>
    public void RefreshDescription()
    {
        try
        {
            _refresh.Release();
        }
        catch (SemaphoreFullException)
        {
            // A check is already pending.
        }
    }

    /// <summary>Runs until it is cancelled. The node's tasks continue to run.</summary>
    /// <exception cref="InvalidDataException">The file of tasks is corrupt; the message names the file and the offset.</exception>
    /// <exception cref="IOException">The file of tasks cannot be read or written.</exception>
    /// <exception cref="NodeClonedException">Another machine is running as this node.</exception>
    public async Task RunAsync(CancellationToken ct)
    {
        await using var store = TaskStore.Open(options.Directory, logger);
        await using NodeEndpoints endpoints = Endpoints;
        _description = await _describer.DescribeAsync(ct);
        using var displays = new TaskDisplays(Path.Combine(options.Directory, "displays"), options.Time, logger);
        await using KeptLogs? logs = options.LogRetention is { } retention
            ? new(Path.Combine(options.Directory, "logs"), retention, options.ExportLogs, _health.SetLogFailure, options.Time, logger)
            : null;
        await using var worker = new Worker(store, executor, _reports, displays, endpoints, () => _description, options.Time, logger)
        {
            Volumes = new(executor.Volumes, new(options.Directory, options.Time, logger), Sessions, options.Time, logger),
            Logs = logs,
        };
        await using var connections = new ConnectionListener(worker, executor, Network, options.Directory, options.Time, logger)
        {
            Diagnose = options.Diagnose,
        };
        worker.Resume();
        _worker.TrySetResult(worker);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(ct, _leaving.Token);
        try
        {
            await SessionsAsync(worker, connections, either.Token);
        }
        catch (OperationCanceledException) when (either.IsCancellationRequested)
        {
            if (!ct.IsCancellationRequested)
            {
                await worker.RemoveAllAsync(ct);
            }
        }
        catch (NodeClonedException)
        {
            await worker.StopAllAsync(ct);
            throw;
        }
    }

    /// <summary>Makes <see cref="RunAsync"/> accept no more tasks, remove all tasks of the node, and then end.</summary>
    public void Leave() => _leaving.Cancel();

    /// <summary>
    /// For a machine that is shutting down: tells the managers, and withdraws and stops all tasks. <see cref="RunAsync"/> must be running.
    /// </summary>
    /// <param name="onLimit">Is first given the longest time that this may take.</param>
    public async Task ShutDownAsync(Action<TimeSpan> onLimit)
    {
        // The announcement opens a new session, whose assignments must find the worker shutting down.
        Worker worker = await _worker.Task;
        worker.BeginShutdown();
        _describer.IsShuttingDown = true;
        RefreshDescription();
        await new MachineShutdown(worker, _reports, options.Time, logger).RunAsync(_shutdownAnnounced.Task, onLimit);
    }

    private async Task SessionsAsync(Worker worker, ConnectionListener connections, CancellationToken ct)
    {
        var backoff = new SessionBackoff(options.Random);
        var usage = new UsageReports(
            () => worker.Managers.Select(static m => m.Current), options.Directory, options.DataPlaneSocket, options.Time, logger);
        string sessionId = "";
        (TimeSpan Delay, KnownManager? Manager) next = default;
        while (true)
        {
            await Task.Delay(next.Delay, options.Time, ct);
            await options.UntilCertificateIsValid(ct);
            KnownManager? manager = next.Manager ?? options.Remotes.Select();
            next = default;
            if (manager is null)
            {
                SessionLog.NoManager(logger);
                await options.Remotes.NextChangeAsync(ct);
                continue;
            }

            long? registeredAt = null;
            try
            {
                using GrpcChannel channel = options.OpenChannel(manager);
                using var heartbeats = new Heartbeats(channel, () => options.Remotes.Besides(manager), options.OpenChannel, options.Time);
                var session = new ManagerSession(channel, manager.Address, heartbeats, _reports, worker.ApplyAsync, options.Time, logger);
                try
                {
                    _description = await _describer.DescribeAsync(ct);
                    await session.RunAsync(
                        new SessionRequest { Description = _description, SessionId = sessionId },
                        OnMessageAsync,
                        () =>
                        {
                            registeredAt = options.Time.GetTimestamp();
                            options.Remotes.Observe(manager, succeeded: true);
                            _ready.TrySetResult();
                            if (NodeTraits.IsShuttingDown(_description))
                            {
                                _shutdownAnnounced.TrySetResult();
                            }
                        },
                        token =>
                        [
                            new LogSubscriptions(new(channel), manager.Address, worker, logger).RunAsync(token),
                            UntilDescriptionChangesAsync(token),
                            usage.RunAsync(new(channel), options.Random, token),
                            connections.RunAsync(channel, () => options.OpenChannel(manager), options.Random, token),
                            _health.RunAsync(new(channel), options.Random, logger, token),
                            worker.Volumes!.RunAsync(channel.CreateCallInvoker(), token),
                            Endpoints.Session.RunAsync(new(channel), token),
                            Sessions.RunAsync(channel.CreateCallInvoker(), token),
                        ],
                        ct);
                }
                finally
                {
                    sessionId = session.Id.Length > 0 ? session.Id : sessionId;
                    if (registeredAt is { } since)
                    {
                        backoff.SessionEnded(options.Time.GetElapsedTime(since));
                    }
                }
            }
            catch (DescriptionChangedException)
            {
                SessionLog.DescriptionChanged(logger);
            }
            catch (RpcException e) when (e.StatusCode == StatusCode.AlreadyExists && registeredAt is null)
            {
                throw new NodeClonedException(e.Status.Detail);
            }
            catch (ManagerSilentException e)
            {
                options.Remotes.Observe(manager, succeeded: false);
                next.Manager = e.Responding;
                SessionLog.Moving(logger, manager.Address, e.Responding.Address);
            }
            catch (Exception e)
            {
                // Cancelled calls end with different exceptions; this replaces them by the one that the caller expects.
                ct.ThrowIfCancellationRequested();
                if (e is RpcException refusal && RemovedNode.IsRefusal(refusal.Status.Detail))
                {
                    Sessions.NoteRemoved();
                }

                backoff.Failed(haveAllFailed: options.Remotes.Observe(manager, succeeded: false));
                next.Delay = backoff.NextDelay();
                SessionLog.Failed(logger, manager.Address, Reason(e), backoff.Bound.TotalMilliseconds);
            }
        }
    }

    private async Task UntilDescriptionChangesAsync(CancellationToken ct)
    {
        while (true)
        {
            using var period = CancellationTokenSource.CreateLinkedTokenSource(ct);
            var due = Task.Delay(DescribePeriod, options.Time, period.Token);
            await Task.WhenAny(_refresh.WaitAsync(period.Token), due, _describer.Pending ?? due);
            await period.CancelAsync();
            ct.ThrowIfCancellationRequested();
            if (!(await _describer.DescribeAsync(ct)).Equals(_description))
            {
                throw new DescriptionChangedException();
            }
        }
    }

    private async Task OnMessageAsync(SessionMessage message, CancellationToken ct)
    {
        options.Remotes.Replace(message.Managers);
        if (message.NetworkBootstrapKeys.Count > 0)
        {
            NetworkBootstrapKeys = [.. message.NetworkBootstrapKeys];
        }

        Node? changed = null;
        if (message.Node is { } node && !Same(node, _node))
        {
            changed = _node = node;
            try
            {
                await executor.ConfigureAsync(node, ct);
            }
            catch (Exception e) when (!ct.IsCancellationRequested)
            {
                SessionLog.ConfigureFailed(logger, e.Message);
            }
        }

        ByteString? trusted = options.TlsInfo()?.TrustRoot;
        ReadOnlyMemory<byte> root = message.RootCA.Length > 0 && trusted is not null && !message.RootCA.Equals(trusted)
            ? message.RootCA.Memory
            : default;
        if (changed is not null || !root.IsEmpty)
        {
            await options.OnNodeChanged(new NodeChanges(changed, root), ct);
        }
    }

    // Ignores what managers change with every heartbeat.
    private static bool Same(Node a, Node? b)
    {
        if (b is null)
        {
            return false;
        }

        (Node? x, Node? y) = (a.Clone(), b.Clone());
        (x.Meta, y.Meta, x.Status, y.Status, x.ManagerStatus, y.ManagerStatus) = (null, null, null, null, null, null);
        (x.Description, y.Description) = (null, null);
        return x.Equals(y);
    }

    private static string Reason(Exception e) => e is RpcException rpc
        ? rpc.Status.DebugException?.GetBaseException().Message is { Length: > 0 } beneath
            ? $"{rpc.StatusCode}: {rpc.Status.Detail} ({beneath})"
            : $"{rpc.StatusCode}: {RemovedNode.WithRemedy(rpc.Status.Detail)}"
        : e.Message;

    private sealed class DescriptionChangedException() : Exception("the node's description changed");
}
