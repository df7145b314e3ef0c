using Docker.DotNet.Models;
using Microsoft.Extensions.Logging;
using Skep.Networking.Firewalls;

namespace Skep.Agent.Executors.Docker.Podman;

/// <summary>
/// Finds the containers whose ports a flush of the firewall has closed. Docker has a proxy for each port, but Podman only a rule, and its
/// API cannot restore that.
/// </summary>
internal sealed class PodmanPorts(EngineClient engine, TimeProvider time, ILogger logger)
{
    public const string Closed = "Podman's firewall rules for its ports are missing: run sudo podman network reload --all on its node. "
        + "If that does not restore them, it needs a new container";

    public static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(15);

    private volatile Listing? _last;

    public async Task<bool> NeedsRulesAsync(ContainerInspectResponse container, CancellationToken ct)
    {
        IEnumerable<PortBinding> bindings = (container.NetworkSettings?.Ports?.Values ?? []).SelectMany(static ofPort => ofPort ?? []);
        return bindings.Any(static binding => binding.HostIP?.Contains(':', StringComparison.Ordinal) != true)
            && await engine.IsPodmanAsync(ct);
    }

    /// <summary>False also if the rules cannot be read.</summary>
    public async Task<bool> LacksRulesAsync(ContainerInspectResponse container)
    {
        string[] addresses = [.. (container.NetworkSettings?.Networks?.Values ?? []).Select(static network => network.IPAddress)];

        // A listing that lacks them may be older than the container.
        if (_last is not { } listing || time.GetElapsedTime(listing.At) > CheckInterval || listing.Lacks(addresses))
        {
            _last = listing = new(await TryListAsync(), time.GetTimestamp());
        }
        return listing.Lacks(addresses);
    }

    private async Task<IReadOnlySet<string>?> TryListAsync()
    {
        try
        {
            return await NatTargets.ListAsync();
        }
        catch (IOException e)
        {
            if (_last is not { Targets: null })
            {
                DockerLog.PortRulesUnknown(logger, e.Message);
            }
            return null;
        }
    }

    private sealed record Listing(IReadOnlySet<string>? Targets, long At)
    {
        public bool Lacks(string[] addresses) => Targets?.Overlaps(addresses) == false;
    }
}
