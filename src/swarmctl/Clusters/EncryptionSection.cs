using Grpc.Core;
using Skep.Api;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Output;

namespace Swarmctl.Clusters;

/// <summary>The part of <c>cluster status</c> about the encryption of traffic between nodes.</summary>
internal static class EncryptionSection
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    /// <returns>Null if encryption was never turned on or off, or if no leader knows.</returns>
    public static async Task<EncryptionStatus?> ReadAsync(Session s, ManagersStatus managers, CancellationToken ct)
    {
        if (managers.MayBeStale || !managers.HasQuorum)
        {
            return null;
        }
        try
        {
            EncryptionStatus status = await new TrafficEncryption.TrafficEncryptionClient(s.Connection.Invoker)
                .ShowAsync(new(), deadline: DateTime.UtcNow + Timeout, cancellationToken: ct);
            return status.Settings is null ? null : status;
        }
        catch (RpcException e) when (!ct.IsCancellationRequested)
        {
            if (e.StatusCode != StatusCode.Unimplemented)
            {
                s.Around.Warn($"whether traffic is encrypted is unknown: {e.Status.Detail}");
            }
            return null;
        }
    }

    public static void Write(TextWriter output, EncryptionStatus? status)
    {
        if (status is not null)
        {
            output.WriteLine();
            WriteState(output, status);
        }
    }

    public static void WriteState(TextWriter output, EncryptionStatus status)
    {
        output.WriteLine(Headline(status));
        foreach (string line in Awaited(status).Concat(status.NotCovered.Select(static text => $"  Not covered: {OneLine.Of(text)}")))
        {
            output.WriteLine(line);
        }
        if (status.KeysToRotate > 0)
        {
            output.WriteLine($"  Keys to replace: {status.KeysToRotate}");
        }
        if (status is { Settings.Enabled: true, UserspaceNodes: > 0 })
        {
            string nodes = UserText.Count(status.UserspaceNodes, "node");
            output.WriteLine($"  wireguard-go, which is much slower, runs on {nodes}; install the kernel's module");
        }
    }

    public static string Headline(EncryptionStatus status)
    {
        EncryptionSettings settings = status.Settings;
        if (status.IsComplete)
        {
            return $"Traffic between nodes: {(settings.Enabled ? $"encrypted by WireGuard, MTU {settings.Mtu}" : "not encrypted")}";
        }
        string phase = settings.Phase.ToString().ToLowerInvariant();
        string waiting = status.AwaitedNodes > 0 ? $", waiting for {UserText.Count(status.AwaitedNodes, "node")}" : "";
        return "Traffic between nodes: " + settings switch
        {
            { Enabled: true, Phase: EncryptionPhase.Require } => $"encryption is required{waiting}",
            { Enabled: false, Phase: EncryptionPhase.Off } => $"encryption is set to off{waiting}",
            _ => $"encryption is being turned {(settings.Enabled ? "on" : "off")}; phase {phase}{waiting}",
        };
    }

    public static IEnumerable<string> Awaited(EncryptionStatus status) => status.Awaited.Select(
        static node => "  " + OneLine.Of($"{node.Hostname}: {(node.Reason.Length > 0 ? node.Reason : "not confirmed yet")}"));
}
