using System.Net;
using Docker.Swarmkit.V1;
using Microsoft.Extensions.Logging;
using Skep.Networking.Encryption;
using Skep.Networking.Kernel;
using Skep.Networking.Model;
using Skep.Networking.Relay;
using Skep.Networking.Table;
using Skep.Networking.Wanted;
using Skep.V1;

namespace Skep.Networking;

/// <summary>
/// A node's networking: overlay networks, virtual IPs, DNS and published ports. Its methods change the inputs, and one loop applies the
/// result. Thread-safe. Disposal leaves the kernel as it is, so that traffic continues while the daemon restarts.
/// </summary>
public sealed partial class NodeNetwork : IAsyncDisposable
{
    private const string PodmanBridge = "podman0";
    private const string TableFileName = "endpoints";

    private static readonly TimeSpan AttachTimeout = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();
    private readonly NodeNetworkOptions _options;
    private readonly ILogger _logger;
    private readonly EndpointTable _table;
    private readonly TableFile _file;
    private readonly AddressFile _addresses;
    private readonly WantedState _state;
    private readonly KernelSync _kernel;
    private readonly PortRelays _relays;
    private readonly PublishedPorts _ports;

    // Tasks that cost the loop nothing. They move to the state when they become the target of a route.
    private readonly Dictionary<string, LocalTask> _plainTasks = [];
    private string? _notSaved, _outdated;
    private DataPath? _machinePath;
    private bool _isLoaded;

    public NodeNetwork(NodeNetworkOptions options, ILogger logger)
    {
        string nodeId = options.NodeId();
        (_options, _logger) = (options, logger);
        (_table, _state, _kernel) = (new(nodeId), new(nodeId), new(nodeId));
        _file = new(Path.Combine(options.Directory, TableFileName), nodeId);
        _addresses = new(Path.Combine(options.Directory, "task-addresses"), logger);
        _relays = new(new RelayLimits(), options.Time, logger);
        _ports = new(_state, _relays, options.OwnPorts);
        _encryptionFiles = new(options.Directory, nodeId, logger);
        _peerChecks = new(PeerChecks.RespondsAsync, options.Time);
        _wireGuard = new(options.WireGuardPort, _encryptionFiles, _peerChecks, options.Time, logger);
        LoadEncryption();
    }

    /// <summary>The local end of the tunnels; null if the node only relays published ports.</summary>
    public DataPath? DataPath
    {
        get => Locked(() => _state.View.Path);
        set => _ = Change(() =>
        {
            _machinePath = value;
            UpdateDataPath();
        });
    }

    public NetworkStatistics Statistics =>
        Locked(() => new NetworkStatistics(_table.Version?.Index ?? 0, _table.Count, _repairs, _problems));

    /// <summary>Removes Skep's links, routes and firewall rules from the machine.</summary>
    /// <exception cref="IOException">A request or command failed.</exception>
    public static async Task RemoveAllAsync(CancellationToken ct)
    {
        await KernelSync.RemoveAllAsync().WaitAsync(ct);
        await RemoveEncryptionAsync().WaitAsync(ct);
    }

    /// <summary>Deletes the endpoint table in an agent's directory, so that the node waits for the managers' one.</summary>
    /// <exception cref="IOException">It cannot be deleted.</exception>
    public static void DeleteSavedTable(string directory)
    {
        if (Directory.Exists(directory))
        {
            File.Delete(Path.Combine(directory, TableFileName));
        }
    }

    /// <summary>Deletes the bridge of a network that the engine has failed to create, if the engine has left it behind.</summary>
    /// <exception cref="IOException">A request failed.</exception>
    public static void RemoveBridge(OverlayNetwork network) => Bridges.Remove(network.Bridge);

    /// <summary>Processes a message of the managers, and returns when the kernel has the result.</summary>
    /// <exception cref="NetworkException">The table is older than this node's, or too large.</exception>
    public Task ApplyAsync(EndpointUpdate update, CancellationToken ct) => Change(() =>
    {
        Load();
        try
        {
            if (_table.Assemble(update) is { } whole)
            {
                Apply(whole);
                Save(whole);
                _outdated = null;
            }
        }
        catch (NetworkException e)
        {
            _outdated = e.Message;
            throw;
        }
    }).WaitAsync(ct);

    /// <summary>Reports that no updates arrive, until the next one does. An empty table cannot be outdated.</summary>
    public void ReportStalled(string reason) => _ = Change(
        () => _outdated ??= _table.Count == 0 ? null : $"the endpoint table is not updated, so traffic may go to stopped tasks: {reason}");

    /// <summary>Whether the table has one of a local task's ports, so that other nodes may send connections to it.</summary>
    public bool IsPublished(string taskId) =>
        Locked(() => _state.View.LocalTasks.GetValueOrDefault(taskId)?.Ingress.Keys.Any(_state.View.Ports.ContainsKey) == true);

    /// <summary>Checks that a network can be created on this machine.</summary>
    /// <exception cref="NetworkException">Its subnet overlaps addresses that the machine uses.</exception>
    /// <exception cref="IOException">The routes cannot be read.</exception>
    public void CheckSubnets(OverlayNetwork network)
    {
        IPAddress[] nodes = Locked(() => Addresses.Parse(_state.View.Nodes.Values.Select(static n => n.TunnelAddress)));
        if (SubnetOverlap.Find(network, Routes.ListMain(), nodes) is { } overlap)
        {
            throw new NetworkException(overlap);
        }
    }

    /// <summary>Adds a task that has not ended.</summary>
    public void Put(SwarmTask task)
    {
        var local = LocalTask.Of(task);

        // After a restart, a running task keeps its traffic even if the engine is slow to report its address.
        bool isRunning = task is { Status.State: TaskState.Running, DesiredState: <= TaskState.Complete };
        local = isRunning ? local with { Address = local.KnownAddress ?? _addresses.Of(task.Id) } : local;
        lock (_gate)
        {
            if (_state.View.LocalTasks.ContainsKey(task.Id))
            {
                return;
            }
            if (local.IsPlain && !_state.View.LocalRouteTasks.ContainsKey(task.Id))
            {
                _plainTasks.TryAdd(task.Id, local);
                return;
            }
            _ = Change(() =>
            {
                _ports.Release(local, mayListen: task.Status?.State >= TaskState.Starting);
                SetTask(task.Id, local);
                PutDnsClient(task);
            });
        }
    }

    /// <summary>Waits until a task's networks work. The engine must have created their bridges.</summary>
    /// <exception cref="NetworkException">They do not work yet; the message says why.</exception>
    public async Task UntilAttachedAsync(string taskId, CancellationToken ct)
    {
        // Bound ports work without a data path. With one, they wait for the rules that guard them.
        if (Locked(() => _state.View.LocalTasks.GetValueOrDefault(taskId)) is not { } task
            || (task is { Attachments.Count: 0, UsesBuiltIns: false, Error: null } && (task.Bound.Count == 0 || DataPath is null)))
        {
            return;
        }
        using var timeout = new CancellationTokenSource(AttachTimeout, _options.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(ct, timeout.Token);
        string? why = "the node's networking is busy";
        try
        {
            for (Task pass = Change(() => _checkLinks = true); why is not null;)
            {
                await pass.WaitAsync(either.Token);
                (why, pass) = Locked(() => (WhyNotAttached(task), _currentPass ?? _nextPass.Task));
            }
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            throw new NetworkException(why!);
        }
    }

    /// <summary>Starts sending a running, healthy task the connections to its published ports.</summary>
    /// <param name="address">Where it listens: the loopback for a task on the host's network, null if it has no network.</param>
    public Task ServeAsync(SwarmTask task, IPAddress? address, CancellationToken ct)
    {
        Put(task);
        bool needsGuard = address is not null && !IPAddress.IsLoopback(address) && Host.HasLink(PodmanBridge);
        lock (_gate)
        {
            if (needsGuard && _plainTasks.Remove(task.Id, out LocalTask? plain))
            {
                _ = Change(() => SetTask(task.Id, plain with { NeedsGuard = true }));
            }
        }
        return ChangeTaskAsync(task.Id, local => local with { Address = address }, ct);
    }

    /// <summary>Stops sending a task new connections from this node, permanently.</summary>
    public Task WithdrawAsync(string taskId, CancellationToken ct) =>
        ChangeTaskAsync(taskId, static local => local with { IsWithdrawn = true }, ct);

    /// <summary>Removes a task that has ended, with its connections. A network's tunnel is removed with its last local task.</summary>
    public Task RemoveAsync(string taskId, CancellationToken ct) => ChangeTaskAsync(taskId, static _ => null, ct);

    /// <summary>The address at which another node responds to ICMP echo requests through the tunnel; null for an unknown node.</summary>
    public IPAddress? TransitAddressOf(string nodeId) => Locked(() => _state.View.PeerOf(nodeId)?.TransitAddress(ipv6: false));

    private Task ChangeTaskAsync(string taskId, Func<LocalTask, LocalTask?> change, CancellationToken ct)
    {
        lock (_gate)
        {
            if (_plainTasks.Remove(taskId, out LocalTask? plain) && change(plain) is { } changed)
            {
                _plainTasks[taskId] = changed;
            }
            if (!_state.View.LocalTasks.TryGetValue(taskId, out LocalTask? local))
            {
                return Task.CompletedTask;
            }
            _checkLinks = true;
            Task pass = Change(() => SetTask(taskId, change(local)));

            // The agent serves its resumed tasks before it starts the loop.
            return _loop is null ? Task.CompletedTask : pass.WaitAsync(ct);
        }
    }

    private void SetTask(string taskId, LocalTask? task)
    {
        _state.SetTask(taskId, task);
        foreach (EndpointEntry entry in _state.View.EntriesOfTask.Of(taskId))
        {
            ChangeEntry(null, entry);
        }
        if (task is null)
        {
            _trafficItems.Add(new() { Kind = TrafficItem.Types.Kind.DnsClient, Key = taskId });
        }
    }

    private void Apply(EndpointUpdate update)
    {
        _havePortsChanged |= update.Complete;
        List<(EndpointEntry?, EndpointEntry?)> changes = _table.Apply(update);
        foreach ((EndpointEntry? before, EndpointEntry? after) in changes)
        {
            _state.Change(before, after);
            AdoptSettings(after?.Encryption);
            _isEncryptionDue |= (before ?? after)?.Node is not null;
            if (after?.RouteTask is { TaskId: var id } && _plainTasks.Remove(id, out LocalTask? routed))
            {
                SetTask(id, routed);
            }
            _havePortsChanged |= (before ?? after) is { Port: not null } or { PortNode: not null } or { Node: not null };
            ChangeEntry(before, after);
        }
    }

    private void Load()
    {
        if (_isLoaded)
        {
            return;
        }
        _isLoaded = true;
        try
        {
            _file.Load().ForEach(Apply);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or NetworkException)
        {
            NetworkLog.NotLoaded(_logger, e.Message);
        }
    }

    private void Save(EndpointUpdate? update)
    {
        try
        {
            _file.Save(_table, update);
            _notSaved = null;
        }
        catch (IOException e)
        {
            _notSaved ??= $"cannot save the endpoint table in {_options.Directory}: {e.Message}; until it is saved, names and routes are "
                + "missing after a reboot without managers";
        }
    }

    private string? WhyNotAttached(LocalTask task)
    {
        NodeView view = _state.View;
        string? problem = _problems.FirstOrDefault(static p => p.Kind is not (NetworkProblemKind.Port or NetworkProblemKind.Tunnel))?.Text;
        IEnumerable<string> tunnels = task.Attachments.Select(static a => a.Network.Tunnel).Append(Reserved.TransitLink);
        bool IsKnown(OverlayNetwork network) =>
            view.KnownNetworks.Contains(network.Id) && view.EntriesOfTask.Of(task.Id).Any(e => e.Task.NetworkId == network.Id);
        return task.Error
            ?? WhyNotEncrypted(task)
            ?? (view.Path is null ? "this node has no data path; `swarmctl node inspect` shows why"
            : _table.Version is null || !task.Attachments.All(a => IsKnown(a.Network))
                ? _outdated ?? "waiting for the endpoint table from the managers"
            : !_readyTunnels.IsSupersetOf(tunnels) ? problem ?? "waiting for the network's bridge"
            : WhyNoTraffic(task));
    }

    private string? WhyNotEncrypted(LocalTask task)
    {
        if (Phase != EncryptionPhase.Require && task.Attachments.FirstOrDefault(static a => a.Network.IsEncrypted) is { } encrypted)
        {
            return $"network {encrypted.Network.Name} is encrypted, and this node's traffic is not; see swarmctl cluster status";
        }
        return Phase >= EncryptionPhase.Send && _machinePath is not null && task.Attachments.Count > 0 && !_wireGuard.IsUp
            ? WhyNoWireGuard().Concat(_encryptionReport.Errors).FirstOrDefault("waiting for the node's WireGuard link")
            : null;
    }

    private T Locked<T>(Func<T> read)
    {
        lock (_gate)
        {
            return read();
        }
    }
}
