using System.Net;
using System.Threading.Channels;
using Microsoft.Extensions.Logging.Abstractions;
using Skep.Api;
using Skep.Networking.Encryption;
using Skep.Networking.Kernel;
using Skep.Networking.Model;
using Skep.V1;
using Labels = Skep.Api.EncryptionLabels;

namespace Skep.Networking;

// WireGuard under the tunnels. The node applies the managers' latest settings, and confirms them in its labels.
public sealed partial class NodeNetwork
{
    private static readonly TimeSpan PeerCheckPause = TimeSpan.FromMilliseconds(500);

    private readonly EncryptionFiles _encryptionFiles;
    private readonly PeerChecks _peerChecks;
    private readonly WireGuardSync _wireGuard;
    private readonly Channel<bool> _peersDue = Channel.CreateBounded<bool>(
        new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });
    private PlainTextGuard _guard = new();
    private volatile WireGuardSupport? _support;
    private volatile WireGuardKeys? _keys;
    private volatile EncryptionPlan? _appliedPlan;
    private EncryptionSettings? _settings, _confirmed;
    private SyncReport _encryptionReport = new();
    private bool _isEncryptionDue = true, _mayHaveEncryption = true;

    /// <summary>The engine labels that tell the managers what this node can encrypt, and which settings it has applied.</summary>
    public IReadOnlyList<KeyValuePair<string, string>> EncryptionLabels => Locked(() =>
    {
        Dictionary<string, string> labels = [];
        if (_machinePath is { } path && _support is { } support)
        {
            if (_keys is { } keys)
            {
                labels[Labels.Offer] =
                    Labels.Format(new WireGuardOffer(keys.Advertised, _options.WireGuardPort, path.UplinkMtu, support.IsUserspace));
            }
            else
            {
                labels[Labels.Unavailable] = support.WhyMissing!;
            }
        }
        if (_confirmed is { } confirmed)
        {
            labels[Labels.Applied] = Labels.Format(confirmed.Phase, confirmed.Step);
        }
        return labels.ToList();
    });

    private EncryptionPhase Phase => _settings?.Phase ?? EncryptionPhase.Off;

    /// <summary>Whether the settings in an agent's directory send the tunnels through WireGuard.</summary>
    public static bool HasSavedEncryption(string directory, string nodeId) =>
        new EncryptionFiles(directory, nodeId, NullLogger.Instance).LoadSettings()?.Phase >= EncryptionPhase.Send;

    /// <summary>Finds out whether a node with a data path can encrypt, and creates its key. Calls must not overlap.</summary>
    public async Task ProbeEncryptionAsync()
    {
        if (DataPath is null || _keys is not null)
        {
            return;
        }
        WireGuardSupport support = await WireGuardSupport.ProbeAsync();
        try
        {
            _keys = support.WhyMissing is null ? await WireGuardKeys.OpenAsync(_options.Directory) : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            support = new($"its WireGuard key cannot be read or created; check the disk of {_options.Directory}");
            if (support != _support)
            {
                NetworkLog.FileIgnored(_logger, _options.Directory, e.Message);
            }
        }
        if (support != _support)
        {
            _support = support;
            _ = Change(() => _isEncryptionDue = true);
            _options.OnLabelsChanged();
        }
    }

    /// <summary>When and where WireGuard has last reached a node, for a person; empty unless the tunnels use it.</summary>
    public string HandshakeWith(string nodeId) => _appliedPlan is { Settings.Phase: >= EncryptionPhase.Send } plan
        && plan.Peers.FirstOrDefault(peer => peer.NodeId == nodeId) is { } peer
            ? _wireGuard.HandshakeWith(peer)
            : "";

    private static async Task RemoveEncryptionAsync()
    {
        await WireGuardLink.RemoveAsync();
        await (PlainTextGuard.IsInstalled ? PlainTextGuard.RemoveAsync() : Task.CompletedTask);
    }

    // The guard and the link have outlived the daemon, and the scheduler relies on the label. Only the peers are checked again.
    private void LoadEncryption()
    {
        AdoptSettings(_encryptionFiles.LoadSettings());
        _confirmed = Phase == EncryptionPhase.Prepare ? null : _settings;
    }

    // Neither a table without settings nor one from an older backup turns encryption off.
    private void AdoptSettings(EncryptionSettings? settings)
    {
        if (settings is not null && settings.Step >= (_settings?.Step ?? 0) && Enum.IsDefined(settings.Phase)
            && IPNetwork.TryParse(settings.Subnet, out _))
        {
            _settings = settings;
            UpdateDataPath();
        }
    }

    private void UpdateDataPath()
    {
        DataPath? path = _machinePath is null ? null
            : _machinePath with { WireGuardMtu = Phase >= EncryptionPhase.Send ? (int)_settings!.Mtu : null };
        if (path != _state.View.Path || Phase != _state.View.Encryption)
        {
            _state.SetDataPath(path, Phase);
        }
        _isEncryptionDue = true;
    }

    // Null if nothing is due, or encryption is off.
    private EncryptionPlan? TakeEncryptionPlan(bool verify)
    {
        bool isDue = _isEncryptionDue || verify || _encryptionReport.Errors.Count > 0;
        _isEncryptionDue = false;
        return isDue && Phase != EncryptionPhase.Off && _machinePath is { } path ? EncryptionPlan.Of(_settings!, _state.View, path) : null;
    }

    /// <summary>Runs before the tunnels change. If the guard cannot be installed, it throws, so that they do not.</summary>
    private async Task EncryptAsync(EncryptionPlan plan)
    {
        SyncReport report = _encryptionReport = new();
        (_mayHaveEncryption, _appliedPlan) = (true, null);
        await _guard.ApplyAsync(plan, report);
        if (_keys is { } keys && plan.Own is { } own && Addresses.Parse([own.Address]) is [var address])
        {
            await FollowKeyAsync(keys, own, report);
            await _wireGuard.ApplyAsync(plan, address, keys.Current, report);
            _peersDue.Writer.TryWrite(true);
        }
        _appliedPlan = plan;
        report.Repairs.ForEach(what => NetworkLog.Repaired(_logger, what));
        _ = Locked(() => _repairs += report.Repairs.Count);
    }

    private async Task FollowKeyAsync(WireGuardKeys keys, WireGuardPeer own, SyncReport report)
    {
        string advertised = keys.Advertised;
        try
        {
            await keys.FollowAsync(own);
        }
        catch (IOException e)
        {
            report.Fail("replace the WireGuard key", e);
        }
        if (keys.Advertised != advertised)
        {
            _options.OnLabelsChanged();
        }
    }

    /// <summary>Runs after the tunnels have changed: removes what they do not use, and confirms the settings.</summary>
    private async Task<List<NetworkProblem>> FinishEncryptionAsync(EncryptionSettings? settings, bool hasDataPath, SyncReport tunnels)
    {
        if (settings?.Phase is null or EncryptionPhase.Off && hasDataPath && _mayHaveEncryption && tunnels.Errors.Count == 0)
        {
            await (PlainTextGuard.IsInstalled ? Task.WhenAll(_wireGuard.RemoveAsync(), PlainTextGuard.RemoveAsync()) : Task.CompletedTask);
            (_mayHaveEncryption, _appliedPlan, _encryptionReport, _guard) = (false, null, new(), new());
        }
        if (settings is null)
        {
            return [];
        }

        var saving = new SyncReport();
        bool isSaved = saving.Try("save the encryption settings", () => _encryptionFiles.Save(settings));
        if (isSaved && tunnels.Errors.Count == 0 && (!hasDataPath || IsApplied(settings)) && settings.Step != _confirmed?.Step)
        {
            _ = Locked(() => _confirmed = settings);
            NetworkLog.EncryptionApplied(_logger, settings.Phase);
            _options.OnLabelsChanged();
        }
        return
        [
            .. _encryptionReport.Errors.Concat(saving.Errors).Select(static text => new NetworkProblem(NetworkProblemKind.Kernel, text)),
            .. WhyNoWireGuard().Concat(_peerChecks.Failing.Take(MaxProblems).Select(Unreached))
                .Select(static text => new NetworkProblem(NetworkProblemKind.Tunnel, text)),
        ];
    }

    // Only the step from plain text to WireGuard waits for it to work. A node without it can still turn encryption off, or stop sending.
    private bool IsApplied(EncryptionSettings settings) => settings switch
    {
        { Phase: EncryptionPhase.Off } => !_mayHaveEncryption,
        _ when _appliedPlan?.Settings.Step != settings.Step => false,
        { Phase: EncryptionPhase.Prepare, Enabled: true } => _wireGuard.IsUp && _appliedPlan!.HasAllPeers && _peerChecks.HavePassed,
        _ => true,
    };

    private string[] WhyNoWireGuard() => _appliedPlan is not null && _support?.WhyMissing is { } why
        ? [$"the cluster encrypts its traffic, and this node cannot: {why}"]
        : [];

    private string Unreached(WantedPeer peer) =>
        $"WireGuard does not reach node {peer.Hostname} with packets of {_appliedPlan?.Settings.Mtu} bytes. Allow UDP to port "
        + $"{peer.Candidates[0].Port} there and to port {_options.WireGuardPort} here; if only large packets are lost, lower "
        + "--encryption-mtu with swarmctl cluster update";

    private async Task CheckPeersAsync()
    {
        CancellationToken ct = _stopping.Token;
        try
        {
            while (await _peersDue.Reader.ReadAsync(ct))
            {
                while (!_peerChecks.HavePassed)
                {
                    bool hasProgressed = await _peerChecks.RunRoundAsync(ct);
                    await (hasProgressed ? Change(static () => { }).WaitAsync(ct) : Task.Delay(PeerCheckPause, _options.Time, ct));
                }
            }
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested)
        {
            // The node stops.
        }
    }
}
