using System.Net;
using Microsoft.Extensions.Logging;
using Skep.Networking.Kernel;
using Skep.Networking.Model;

namespace Skep.Networking.Encryption;

/// <summary>Keeps the WireGuard link and its peers as planned. One call at a time.</summary>
internal sealed class WireGuardSync(int port, EncryptionFiles files, PeerChecks checks, TimeProvider time, ILogger logger)
{
    private volatile DeviceState? _device;
    private bool _wasCreated;

    private PeerEndpoints Endpoints => field ??= new(files.LoadEndpoints());

    /// <summary>Whether the link worked at the last call.</summary>
    public bool IsUp => _device is not null;

    /// <summary>When and where a peer was last reached, for a person. Thread-safe.</summary>
    public string HandshakeWith(WantedPeer peer)
    {
        DevicePeer? present = _device?.Peers.GetValueOrDefault(peer.PublicKey);
        return present?.LastHandshake is { } at
            ? $"the last handshake was with {present.Endpoint} at {at:u}"
            : $"there was no handshake with {string.Join(" or ", peer.Candidates.Take(3))}";
    }

    public async Task ApplyAsync(EncryptionPlan plan, IPAddress address, KeyPair key, SyncReport report)
    {
        try
        {
            _device = await ConfigureAsync(plan, address, key, report);
        }
        catch (IOException e)
        {
            _device = null;
            report.Fail($"set up the link {Reserved.WireGuardLink}, so the node has no encrypted traffic", e);
            if (e.InnerException is OperationCanceledException)
            {
                // wireguard-go does not respond. The next call starts another.
                await WireGuardLink.StopUserspaceAsync();
            }
            return;
        }
        report.Try("save WireGuard's endpoints", () => files.Save(Endpoints.Working));
    }

    /// <exception cref="IOException">A request failed.</exception>
    public Task RemoveAsync()
    {
        (_device, _wasCreated) = (null, false);
        checks.Expect([], mtu: 0, startsOver: true);
        return WireGuardLink.RemoveAsync();
    }

    private async Task<DeviceState> ConfigureAsync(EncryptionPlan plan, IPAddress address, KeyPair key, SyncReport report)
    {
        int mtu = (int)plan.Settings.Mtu;
        string? created = await WireGuardLink.EnsureAsync(address, plan.Subnet.PrefixLength, mtu);
        if (created == "tun")
        {
            NetworkLog.UserspaceStarted(logger);
        }
        if (created is not null && _wasCreated)
        {
            report.Repairs.Add($"the link {Reserved.WireGuardLink}");
        }
        _wasCreated = true;

        DeviceState device = await WireGuardTool.ReadAsync();
        bool isNewKey = device.PublicKey != key.Public;
        await (isNewKey ? WireGuardTool.SetKeyAsync(key) : Task.CompletedTask);
        await (device.Port != port ? ListenAsync() : Task.CompletedTask);
        await WireGuardTool.SetPeersAsync(Endpoints.Changes(plan, device, checks.IsAwaited, time.GetUtcNow()));
        checks.Expect(plan.Peers, mtu, startsOver: isNewKey);
        return device;
    }

    private async Task ListenAsync()
    {
        try
        {
            await WireGuardTool.SetPortAsync(port);
        }
        catch (IOException e) when (e.InnerException is null)
        {
            // wireguard-go would claim to have the port from now on.
            await WireGuardLink.RemoveAsync();
            throw new IOException(
                $"UDP port {port} is not available ({e.Message}); free it, or start swarmd with another --wireguard-port", e);
        }
    }
}
