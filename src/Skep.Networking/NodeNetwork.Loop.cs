using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using Skep.Networking.Encryption;
using Skep.Networking.Kernel;
using Skep.Networking.Model;
using Skep.Networking.Probes;
using Skep.Networking.Wanted;
using Skep.V1;

namespace Skep.Networking;

// The loop. A pass applies all changes since the previous one; now and then it also compares the kernel with the wanted state.
public sealed partial class NodeNetwork
{
    private const int MaxProblems = 20;

    // Comparing takes at most this share of the time, however large the state is.
    private const int VerifyShareDivisor = 50;

    private static readonly TimeSpan VerifyPeriod = TimeSpan.FromSeconds(2);

    // After a change, a port is often released, or a process starts to listen, within moments.
    private static readonly TimeSpan SettlePeriod = TimeSpan.FromMilliseconds(200), SettleTime = TimeSpan.FromSeconds(5);

    private readonly Channel<bool> _wake = Channel.CreateBounded<bool>(
        new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });
    private readonly CancellationTokenSource _stopping = new();
    private TaskCompletionSource _nextPass = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Task? _loop, _currentPass;
    private IReadOnlyList<NetworkProblem> _problems = [];
    private NetworkProblem[] _deadTunnels = [];
    private HashSet<string> _readyTunnels = [];
    private bool _checkLinks, _havePortsChanged;
    private long _repairs, _changedAt;

    /// <summary>Starts applying. Add and serve the tasks from before a restart first, so that their rules are not removed.</summary>
    public void Start()
    {
        lock (_gate)
        {
            Load();
            if (_loop is null && Marks.WhyRefused() is { } reason)
            {
                // A daemon that runs without root has no overlay networks to reach.
                NetworkLog.NotMarked(_logger, _state.View.Path is null ? LogLevel.Information : LogLevel.Warning, reason);
            }
            _loop ??= Task.WhenAll(Task.Run(RunAsync), Task.Run(CheckTunnelsAsync), Task.Run(CheckPeersAsync));
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await (_loop ?? Task.CompletedTask);
        _nextPass.TrySetCanceled();
        await _relays.DisposeAsync();
        _stopping.Dispose();
    }

    // Returns the pass that will apply the change.
    private Task Change(Action change)
    {
        lock (_gate)
        {
            _changedAt = _options.Time.GetTimestamp();
            _wake.Writer.TryWrite(true);
            change();
            return _nextPass.Task;
        }
    }

    private async Task RunAsync()
    {
        TimeProvider time = _options.Time;
        (long verifiedAt, TimeSpan period) = (time.GetTimestamp(), VerifyPeriod);
        while (!_stopping.IsCancellationRequested)
        {
            long start = time.GetTimestamp();
            bool verify = time.GetElapsedTime(verifiedAt, start) >= period;
            await PassAsync(verify);
            if (verify)
            {
                verifiedAt = time.GetTimestamp();
                period = TimeSpan.FromTicks(Math.Clamp(
                    time.GetElapsedTime(start).Ticks * VerifyShareDivisor, VerifyPeriod.Ticks, 5 * VerifyPeriod.Ticks));
            }
            using var timer = new CancellationTokenSource(Locked(() => Pause(period - time.GetElapsedTime(verifiedAt))), time);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(timer.Token, _stopping.Token);
            await ((Task)_wake.Reader.ReadAsync(either.Token).AsTask()).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task CheckTunnelsAsync()
    {
        var checks = new TunnelChecks(TunnelChecks.RespondsAsync);
        using var timer = new PeriodicTimer(TunnelChecks.Period, _options.Time);
        using CancellationTokenRegistration stop = _stopping.Token.Register(timer.Dispose);
        while (await timer.WaitForNextTickAsync(CancellationToken.None))
        {
            await ProbeEncryptionAsync();
            NetworkProblem[] dead = await checks.RunAsync(Locked(PeersInUse), _stopping.Token);
            if (!dead.SequenceEqual(_deadTunnels))
            {
                _ = Change(() => _deadTunnels = dead);
            }
        }
    }

    private List<CheckedPeer> PeersInUse()
    {
        NodeView view = _state.View;
        IReadOnlyList<WantedPeer> wireGuard = Phase >= EncryptionPhase.Send ? _appliedPlan?.Peers ?? [] : [];
        var encrypted = wireGuard.ToDictionary(static peer => peer.NodeId, static peer => peer.Candidates[0]);
        return !_readyTunnels.Contains(Reserved.TransitLink) ? [] :
        [
            .. from id in view.Nodes.Keys
               where view.PortsOfNode.ContainsKey(id) || view.TasksOfNode.Of(id).Any(static task => task.Serving)
                   || view.RouteTasksOfNode.Of(id).Any(static task => task.Serving)
               let peer = view.PeerOf(id)
               where peer is not null
               select new CheckedPeer(
                   peer.Entry.Hostname, encrypted.GetValueOrDefault(id, peer.Endpoint), peer.TransitAddress(ipv6: false)),
        ];
    }

    private bool NeedsListeners() => _ports.HasHostTask || (_state.View.Path is not null && _state.View.HasRoutedHostTask);

    private TimeSpan Pause(TimeSpan untilVerify) =>
        (_problems.Count > 0 || NeedsListeners()) && _options.Time.GetElapsedTime(_changedAt) < SettleTime ? SettlePeriod
        : _kernel.IsClean && _problems.Count == 0 && _state.View.LocalTasks.Count == 0 && Phase == EncryptionPhase.Off
            && !_options.IsRouter
            ? Timeout.InfiniteTimeSpan
        : TimeSpan.FromTicks(Math.Max(untilVerify.Ticks, SettlePeriod.Ticks));

    private async Task PassAsync(bool verify)
    {
        TaskCompletionSource pass;
        bool checkLinks;
        TrafficChanges traffic;
        lock (_gate)
        {
            traffic = TakeTrafficChanges();
            (pass, _nextPass) = (_nextPass, new(TaskCreationOptions.RunContinuationsAsynchronously));
            (_currentPass, checkLinks, _checkLinks) = (pass.Task, _checkLinks, false);
        }
        try
        {
            List<NetworkProblem> problems = await TrySyncAsync(checkLinks, verify);
            problems.AddRange(await ServeTrafficAsync(traffic, problems));
            Publish(problems);
        }
        finally
        {
            lock (_gate)
            {
                _currentPass = null;
            }
            pass.SetResult();
        }
    }

    private async Task<List<NetworkProblem>> TrySyncAsync(bool checkLinks, bool verify)
    {
        try
        {
            return await SyncAsync(checkLinks, verify);
        }
        catch (Exception e)
        {
            // The changes of this pass are lost, so the next one starts from what the kernel has.
            _kernel.Reset();
            _ = Locked(() => _isEncryptionDue = true);
            NetworkLog.Failed(_logger, e);
            return [new(NetworkProblemKind.Kernel, $"cannot update the node's networking: {e.Message}")];
        }
    }

    private async Task<List<NetworkProblem>> SyncAsync(bool checkLinks, bool verify)
    {
        _addresses.Save(Locked(() => _state.View.LocalTasks.Values
            .Where(static t => t is { KnownAddress: null, Address: not null })
            .Where(t => t is { IsServing: true, Ingress.Count: > 0 } || _state.View.LocalRouteTasks.ContainsKey(t.Id))
            .ToDictionary(static t => t.Id, static t => t.Address!)));
        Changes changes;
        HostFacts host;
        EncryptionPlan? encryption;
        EncryptionSettings? settings;
        bool hasDataPath;
        lock (_gate)
        {
            _ports.Update(_state.TakeChangedPorts());
            if (verify && _notSaved is not null)
            {
                Save(null);
            }

            // Without a table, the kernel's state from before a restart is better than none.
            if (_state.View.Path is not null && _table.Version is null)
            {
                return [];
            }
            if (_state.View.Path is not null && (verify || checkLinks || NeedsListeners() || _state.View.Host == HostFacts.None))
            {
                _state.SetHost(Host.Facts(withListeners: NeedsListeners()));
                _ports.Update(_state.TakeChangedPorts());
            }
            (changes, host) = (_state.Commit(), _state.View.Host);
            (encryption, settings, hasDataPath) = (TakeEncryptionPlan(verify), _settings, _machinePath is not null);
        }
        await (encryption is null ? Task.CompletedTask : EncryptAsync(encryption));

        // Only this loop changes the objects, so it reads them without the lock.
        Claims wanted = _state.Objects;
        List<NetworkProblem> problems = [];
        SyncReport report = await _kernel.ApplyAsync(wanted, changes, host, checkLinks, verify);
        report.Repairs.ForEach(what => NetworkLog.Repaired(_logger, what));
        problems.AddRange(await FinishEncryptionAsync(settings, hasDataPath, report));
        if (report.WhyLinksUnknown is { } reason)
        {
            NetworkLog.LinksUnknown(_logger, reason);
        }
        lock (_gate)
        {
            _repairs += report.Repairs.Count;
            _readyTunnels = [.. wanted.All<Tunnel>().Select(static t => t.Name).Where(_kernel.IsReady)];
            problems.AddRange(report.Errors.Select(static error => new NetworkProblem(NetworkProblemKind.Kernel, error)));
            problems.AddRange(report.Errors.Count == 0 && !_kernel.IsClean ? Unreachable() : []);
            problems.AddRange(report.FilterErrors.Select(static error => new NetworkProblem(NetworkProblemKind.Kernel, error)));
            problems.AddRange(TasksWithoutDataPath());
        }
        return problems;
    }

    // What the kernel accepts, but cannot make work.
    private IEnumerable<NetworkProblem> Unreachable()
    {
        NodeView view = _state.View;
        IEnumerable<string> bridges =
            from task in view.LocalTasks.Values
            where task.IsServing
            from network in task.Attachments.Select(static a => a.Network)
            where !_readyTunnels.Contains(network.Tunnel)
            select $"the bridge {network.Bridge} of network {network.Name} is missing; start the engine, or replace the tasks with "
                + "`swarmctl service update --force`";
        IEnumerable<string> peers =
            from node in view.Nodes.Values.Where(n => n.TunnelAddress.Contains(':', StringComparison.Ordinal) != view.Path?.IsIPv6).Take(1)
            where Phase < EncryptionPhase.Send
            select $"node {node.Hostname} is unreachable, because its data path address {node.TunnelAddress} is of another address "
                + "family than this node's; give all nodes IPv4 or all IPv6 addresses with --data-path-addr";
        return bridges.Distinct().Concat(peers).Select(static text => new NetworkProblem(NetworkProblemKind.Kernel, text));
    }

    // They stay, because the cause may pass, and may affect all nodes.
    private NetworkProblem[] TasksWithoutDataPath() =>
        _state.View.Path is null && _state.View.LocalTasks.Values.Any(static t => t is { IsServing: true, Attachments.Count: > 0 })
            ? [new(
                NetworkProblemKind.Tunnel,
                "the node has lost its data path, so its tasks on overlay networks are unreachable; `swarmctl node inspect` shows the "
                + "cause. Restore the data path, or drain the node")]
            : [];

    private void Publish(List<NetworkProblem> found)
    {
        IReadOnlyList<NetworkProblem> before, now;
        List<KeyValuePair<string, string>> tasks;
        List<EdgePort>? ports;
        lock (_gate)
        {
            found.AddRange(
                new[] { _outdated, _notSaved }.OfType<string>().Select(static t => new NetworkProblem(NetworkProblemKind.Table, t)));
            (before, now) = (_problems, _problems = [.. found.Concat(_ports.Problems).Concat(_deadTunnels).Take(MaxProblems)]);
            tasks = _ports.TakeTaskProblems();
            ports = _havePortsChanged && _options.OnPorts is not null ? EdgePorts() : null;
            _havePortsChanged = false;
        }
        if (!before.SequenceEqual(now))
        {
            Array.ForEach([.. before.Except(now)], problem => NetworkLog.Resolved(_logger, problem.Text));
            Array.ForEach([.. now.Except(before)], problem => NetworkLog.Problem(_logger, problem.Text));
            _options.OnProblems(now);
        }
        tasks.ForEach(task => _options.OnPortProblem(task.Key, task.Value));
        if (ports is not null)
        {
            _options.OnPorts!(ports);
        }
    }

    private List<EdgePort> EdgePorts() =>
    [
        .. _state.View.Ports.Select(port => new EdgePort(
            port.Value,
            [
                .. from PortNodeEntry share in _state.View.NodesOfPort.Of(port.Key)
                   where _state.View.Nodes.ContainsKey(share.NodeId)
                   select (_state.View.Nodes[share.NodeId], share.Tasks),
            ])),
    ];
}
