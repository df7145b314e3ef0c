using System.Diagnostics.Metrics;
using Docker.Swarmkit.V1;
using Microsoft.Extensions.Logging;
using Skep.Agent;
using Skep.Agent.Executors;
using Skep.Agent.Executors.Docker;
using Skep.Agent.Session;
using Skep.Api;
using Skep.Identity;
using Skep.Identity.Certificates;
using Skep.Identity.Files;
using Skep.Identity.Joining;
using Skep.Identity.Keys;
using Skep.Identity.Renewal;
using Skep.Identity.Tls;
using Skep.Networking;
using Skep.Networking.Model;
using Skep.Node.DataPaths;
using Skep.Node.Disks;
using Skep.Node.Edge;
using Skep.Node.Metrics;
using Skep.Node.Packages;
using Skep.Node.Preflight;
using Skep.Node.Services;
using Skep.Node.Services.Router;
using Skep.Node.StateFiles;
using Skep.Node.Traffic;
using Skep.Node.Upgrades;
using Skep.V1;

namespace Skep.Node.Agents;

/// <summary>The worker side of this node: agent, executors and certificate renewal.</summary>
internal sealed partial class AgentHost : IAsyncDisposable
{
    private static readonly TimeSpan FirstCheckTimeout = TimeSpan.FromSeconds(2);

    private readonly StateDirectory _state;
    private readonly NodeIdentitySource _source;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly IExecutor _executor;
    private readonly NodeAgent _agent;
    private readonly Meter _meter;
    private readonly DiskWatch _disks;
    private readonly NodeTraffic _traffic;
    private readonly CertificateRenewer _renewer;
    private readonly Remotes _remotes;
    private readonly Func<KnownManager, string> _addressOf;
    private readonly NodeUpgrade _upgrade;
    private readonly EarlierRelease _earlier;
    private readonly Func<string?> _managerFromHere;
    private readonly NodeOptions _options;
    private readonly DataPathClaim _claim;
    private readonly DataPathWatch _dataPath;
    private readonly DataPlaneFeed? _feed;
    private readonly OtlpLogExport? _logExport;
    private readonly CancellationTokenSource _stopping = new();
    private Task _running = Task.CompletedTask;
    private volatile KeyValuePair<string, string>[] _healthLabels = [];

    public AgentHost(NodeContext node, Func<string?> managerFromHere, Func<bool> signOwnCertificate)
    {
        (NodeOptions options, StateDirectory state, NodeKeyFile keys, NodeIdentitySource source, TimeProvider time, ILoggerFactory logs) =
            node;
        _state = state;
        _source = source;
        _time = time;
        _logger = logs.CreateLogger<AgentHost>();
        DockerExecutor containers = NodeExecutors.Containers(options, logs, time, node.TaskSockets, ImageSources);
        _executor = NodeExecutors.Create(containers, options, logs);
        var random = new Random();
        var remotes = new Remotes(
            FirstManagers(managerFromHere()), random, Save, options.JoinAddress is { } hint ? new KnownManager("", hint) : null);
        // The advertised address may be behind NAT and unreachable from this machine.
        string AddressOf(KnownManager manager) =>
            manager.NodeId == source.Current.NodeId && managerFromHere() is { } here ? here : manager.Address;
        (_remotes, _addressOf, _managerFromHere) = (remotes, AddressOf, managerFromHere);
        var renewal = new NodeRenewal(
            options,
            source,
            remotes,
            AddressOf,
            pickManager => new NodeCertificateClient(state, keys, pickManager, time, logs.CreateLogger<NodeCertificateClient>()),
            signOwnCertificate,
            time);
        _renewer = new CertificateRenewer(source, renewal.RenewAsync, time, random, logs.CreateLogger<CertificateRenewer>());
        var binaries = new NodeBinaries(AppContext.BaseDirectory);
        _earlier = new EarlierRelease(options.StateDirectory, binaries.Daemon, GiveUpDataPathAsync);
        _upgrade = new NodeUpgrade(
            options,
            binaries,
            new PackageStore(Path.Combine(options.StateDirectory, "packages"), AppContext.BaseDirectory),
            () => ManagerChannel.As(source, AnyManager()),
            time,
            logs.CreateLogger<NodeUpgrade>());
        _options = options;
        _claim = new DataPathClaim(options, options.EngineSocket());
        _dataPath = new DataPathWatch(ReadDataPathAsync, _claim.AcquireAsync, OnDataPathChanged, logs.CreateLogger<DataPathWatch>());
        var edge = EdgeSettings.Of(options);
        _feed = edge is null || options.DataPlaneSocket is not { } socket ? null : new DataPlaneFeed(
            edge,
            source.Current.ClusterId,
            socket,
            () => _dataPath.State.Path is not null,
            ReportDataPlane,
            time,
            logs.CreateLogger<DataPlaneFeed>());
        _traffic = new NodeTraffic(
            node,
            RouterFlags.Settings(options.ServiceFlags),
            containers.BuiltInClients,
            () => [.. remotes.All.Select(AddressOf)],
            TrafficOutlivesDaemon);
        _logExport = options is { ExportsLogs: true, OtlpEndpoint: { } collector }
            ? new(collector, options.Hostname, Environment.GetEnvironmentVariable, time, logs.CreateLogger<OtlpLogExport>())
            : null;
        string disk = $"{new DriveInfo(options.StateDirectory).TotalSize >> 20}m";
        _agent = new NodeAgent(
            new AgentOptions
            {
                Directory = Path.Combine(options.StateDirectory, "worker"),
                Remotes = remotes,
                OpenChannel = manager => ManagerChannel.As(source, AddressOf(manager)),
                UntilCertificateIsValid = renewal.UntilValidAsync,
                TlsInfo = () => source.Current.TlsInfo,
                OnNodeChanged = OnNodeChangedAsync,
                Hostname = options.Hostname,
                EngineLabels = () =>
                [
                    .. NodeAgent.DisplayLabels, .. _upgrade.Labels, .. NodeServices.Labels(options), .. _dataPath.State.Labels,
                    .. edge?.Labels ?? [], .. Agent.Network.EncryptionLabels, .. HostAccessFlag.Labels(options.AllowHostAccess),
                    new(NodeTraits.DiskLabel, disk), new(SkepMark.EngineLabel, SkepMark.Version),
                    new(SkepMark.BootLabel, Linux.BootId.OfMachine), .. _healthLabels,
                ],
                GenericResources = [.. GenericResourceFlag.Parse(options.GenericResources)],
                DataPlaneSocket = options.DataPlaneSocket,
                IsRouter = RouterFlags.IsEnabled(options.ServiceFlags),
                ServeTraffic = _traffic.ServeAsync,
                NodeId = () => source.Current.NodeId,
                OwnPorts = OwnPorts.Of(options),
                WireGuardPort = options.WireGuardPort,
                OnPorts = _feed is null ? null : _feed.SetPorts,
                LogRetention = options.LogRetention,
                ExportLogs = _logExport is null ? null : _logExport.Add,
                Diagnose = node.Diagnose,
                Random = random,
                Time = time,
            },
            _executor,
            logs.CreateLogger<NodeAgent>());
        _upgrade.LabelsChanged = _agent.RefreshDescription;
        _meter = NodeMetrics.OfAgent(_agent);
        NodeMetrics.AddCertificate(_meter, source, time);
        NodeMetrics.AddEngine(_meter, () => containers.IsEngineUnresponsive);
        NodeMetrics.AddImages(_meter, () => containers.ImageFailures);
        NetworkMetrics.Add(_meter, ReadNetworkStatistics);
        _disks = new DiskWatch(options.StateDirectory, containers, _agent.ReportDisks, logs.CreateLogger<DiskWatch>());
        _disks.AddMetrics(_meter);
        node.TaskSockets?.ConnectManager = _traffic.Relay.Servers.ConnectEngineApiAsync;
        node.TaskSockets?.Backend.Attacher = new NetworkAttacher(_agent.Sessions, containers.Attachments, time, _logger);
    }

    public NodeAgent Agent => _agent;

    public TrafficProcess Traffic => _traffic.Process;

    /// <summary>Completes when the daemon must restart with new binaries.</summary>
    public Task Restart => _upgrade.Restart;

    /// <summary>Faults if the agent cannot continue, for example because its task file is corrupt.</summary>
    public Task Failure { get; private set; } = Task.CompletedTask;

    /// <summary>Creates a connector to the managers, with its own record of which ones failed.</summary>
    public ConnectManager NewManagerConnector()
    {
        var choice = new ManagerChoice(new Random(), _time);
        return lastResponded =>
        {
            if (_source.Current.IsExpired(_time.GetUtcNow()))
            {
                throw new IOException("this node's certificate has expired");
            }
            string[] known = _remotes.All is [_, ..] all ? [.. all.Select(_addressOf)] : [AnyManager()];
            return ManagerChannel.As(_source, choice.Next(known, _managerFromHere(), lastResponded));
        };
    }

    /// <summary>Reports this machine's health to the managers.</summary>
    public void ReportHealth(IReadOnlyList<CheckResult> found)
    {
        _agent.ReportHealth(new() { Findings = { found.Select(static result => result.ToFinding()) } });
        KeyValuePair<string, string>[] labels = [.. found.SelectMany(static result => result.Labels())];
        if (!labels.SequenceEqual(_healthLabels))
        {
            _healthLabels = labels;
            _agent.RefreshDescription();
        }
    }

    /// <exception cref="NodeStartException">The router's ports cannot be opened.</exception>
    public async Task StartAsync(CancellationToken starting)
    {
        try
        {
            await Traffic.OpenAsync(starting);
        }
        catch (IOException e)
        {
            throw RouterFlags.NotListening(_options.ServiceFlags, e);
        }
        CancellationToken ct = _stopping.Token;
        Task[] essential = [Task.Run(() => RunAgentAsync(ct), CancellationToken.None), .. _traffic.Start(ct)];
        Failure = Task.WhenAny(essential).Unwrap();
        _running = Task.WhenAll(
            Task.WhenAll(essential),
            Task.Run(() => _renewer.RunAsync(ct), CancellationToken.None),
            _disks.RunAsync(_time, ct),
            _feed?.RunAsync(ct) ?? Task.CompletedTask,
            _logExport?.RunAsync(ct) ?? Task.CompletedTask,
            Task.Run(() => FollowIdentityAsync(ct), CancellationToken.None));
        _upgrade.Start(_agent.Ready);
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _upgrade.DisposeAsync();
        try
        {
            await _running;
        }
        catch (OperationCanceledException)
        {
            // Normal shutdown.
        }
        catch (Exception e)
        {
            // Failure already reports the error; continue stopping.
            LogEnded(_logger, e, e.Message);
        }
        await (_logExport?.FlushAsync() ?? Task.CompletedTask);
        _logExport?.Dispose();
        await _executor.DisposeAsync();
        _claim.Dispose();
        if (DaemonProcess.RunsReplacedBinary(Environment.ProcessId))
        {
            await TryCleanUpAsync(_earlier.AfterStopAsync, CancellationToken.None);
        }
        await Traffic.LeaveAsync();
        _traffic.Dispose();
        _meter.Dispose();
        _stopping.Dispose();
    }

    private async Task RunAgentAsync(CancellationToken ct)
    {
        await TryCleanUpAsync(_earlier.BeforeStartAsync, ct);

        // Before the agent, so that resumed tasks and the first description find the data path.
        if (_claim.Resume() is { } earlier)
        {
            _dataPath.Resume(earlier);
        }
        await _dataPath.RefreshAsync(ct);
        await _agent.Network.ProbeEncryptionAsync();
        if (_options.DataPathAddress == DataPathFlags.None)
        {
            await TryCleanUpAsync(GiveUpDataPathAsync, ct);
        }

        await CheckBeforeFirstTaskAsync(ct);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(ct);
        Task[] parts = [_agent.RunAsync(ending.Token), _dataPath.RunAsync(_time, ending.Token)];
        Task first = await Task.WhenAny(parts);
        await ending.CancelAsync();
        await Task.WhenAll(parts).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        try
        {
            await first;
        }
        catch (NodeClonedException e)
        {
            throw CloneMark.Write(_options.StateDirectory, e.Message);
        }
    }

    // A node gets the waiting tasks as soon as it registers. But it must register in time, however slow a check is.
    private async Task CheckBeforeFirstTaskAsync(CancellationToken ct)
    {
        if (_dataPath.State.Path is null)
        {
            return;
        }
        Task<IReadOnlyList<CheckResult>> checks = PreflightRun.RunForPlacementAsync(_options, ct);
        await Task.WhenAny(checks, Task.Delay(FirstCheckTimeout, _time, ct));
        if (checks.IsCompletedSuccessfully)
        {
            _healthLabels = [.. (await checks).SelectMany(static result => result.Labels())];
        }
    }

    private bool TrafficOutlivesDaemon()
    {
        // A daemon that restarts itself for an upgrade comes back, even in a terminal.
        bool isExpectedBack = Restart.IsCompleted || !_options.IsInteractive();
        return isExpectedBack && !_options.IsMachineStopping() && !_earlier.MayRunWithoutTrafficProcess;
    }

    // Rules that nothing updates would keep capturing published ports.
    private Task GiveUpDataPathAsync(CancellationToken ct) => DataPathOwnership.GiveUpAsync(_options.StateDirectory, ct);

    private async Task TryCleanUpAsync(Func<CancellationToken, Task> cleanUp, CancellationToken ct)
    {
        try
        {
            await cleanUp(ct);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or NodeStartException)
        {
            LogDataPathKept(_logger, e.Message);
        }
    }

    private Task<DataPathFacts> ReadDataPathAsync(System.Net.IPAddress? current, CancellationToken ct)
    {
        string[] others = [.. _remotes.All.Where(m => m.NodeId != _source.Current.NodeId).Select(static m => m.Address)];
        return DataPathProbe.ReadAsync(
            _options,
            _source.Current.Role == NodeRole.Manager,
            others.Length == 0 && _options.JoinAddress is { } join ? [join] : others,
            current,
            ct);
    }

    private void OnDataPathChanged(DataPathState state)
    {
        try
        {
            DataPathOwnership.Record(_options.StateDirectory, state);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            LogDataPathNotRecorded(_logger, e.Message);
        }
        _agent.Network.DataPath = state.Path;
        _agent.RefreshDescription();
    }

    private void ReportDataPlane(IReadOnlyList<NetworkProblem> problems) => _agent.ReportDataPlane(problems);

    private NetworkStatistics ReadNetworkStatistics()
    {
        NetworkStatistics network = _agent.Network.Statistics;
        return network with { Problems = [.. network.Problems, .. _feed?.Problems ?? []] };
    }

    // A manager's own disk comes first. Other nodes choose at random, which spreads the load.
    private IEnumerable<ImageSource> ImageSources() => _remotes.All.Shuffle().OrderBy(manager => manager.NodeId != _source.Current.NodeId)
        .Select(manager => new ImageSource(manager.Address, () => ManagerChannel.As(_source, _addressOf(manager))));

    private string AnyManager() => _addressOf(_remotes.Select() ?? throw new IOException("no manager is known yet"));

    private IEnumerable<KnownManager> FirstManagers(string? managerFromHere) =>
        managerFromHere is not null ?
        [
            new KnownManager(_source.Current.NodeId, managerFromHere),
            .. KnownManagers.Load(_state).Where(m => m.NodeId != _source.Current.NodeId),
        ]
        : KnownManagers.Load(_state);

    private void Save(IReadOnlyList<KnownManager> managers)
    {
        try
        {
            KnownManagers.Save(_state, managers);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            LogNotSaved(_logger, e.Message);
        }
    }

    private Task OnNodeChangedAsync(NodeChanges changes, CancellationToken ct)
    {
        if (!changes.RootCa.IsEmpty)
        {
            var root = RootCa.FromBundle(changes.RootCa.Span);

            // A saved root that has not issued the node's certificate would keep the node from starting.
            _source.Current.WithRoot(root, _time.GetUtcNow());
            NodeIdentityStore.SaveRoot(_state, root);
            _source.ReplaceRoot(root, _time.GetUtcNow());
        }
        if (changes.Node is { } node)
        {
            // The actual role, not the desired one: a demoted manager leaves the Raft group before it gets a worker certificate.
            _renewer.ExpectRole(node.Role);
            _upgrade.Want(node.Spec?.Annotations?.Labels.TryGetValue(PackageLabels.Wanted, out string? request) == true ? request : null);
            if (node.Certificate?.Status?.State == IssuanceStatus.Types.State.Rotate)
            {
                _renewer.RenewNow();
            }
        }
        return Task.CompletedTask;
    }

    // The node's description includes its TLS information.
    private async Task FollowIdentityAsync(CancellationToken ct)
    {
        while (true)
        {
            await _source.NextAsync(_source.Current, ct);
            _agent.RefreshDescription();
        }
    }

    [LoggerMessage(EventId = 7030, Level = LogLevel.Warning, Message = "Cannot record the data path for the next start: {Reason}")]
    private static partial void LogDataPathNotRecorded(ILogger logger, string reason);

    [LoggerMessage(EventId = 2111, Level = LogLevel.Error, Message = "Agent stopped: {Reason}")]
    private static partial void LogEnded(ILogger logger, Exception e, string reason);

    [LoggerMessage(EventId = 7223, Level = LogLevel.Warning, Message = "Failed to remove the data path's links and rules: {Reason}")]
    private static partial void LogDataPathKept(ILogger logger, string reason);

    [LoggerMessage(EventId = 2112, Level = LogLevel.Warning, Message = "Failed to save the list of managers: {Reason}")]
    private static partial void LogNotSaved(ILogger logger, string reason);
}
