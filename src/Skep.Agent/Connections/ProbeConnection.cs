using Skep.Agent.Executors;
using Skep.Networking;
using Skep.Networking.Model;
using Skep.Networking.Probes;
using Skep.V1;

namespace Skep.Agent.Connections;

/// <summary>Runs the leader's probes of a task's network.</summary>
internal static class ProbeConnection
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(12);

    public static async Task<ConnectionEnd> RunAsync(
        SwarmTask task, IController controller, NetworkProbeRequest request, NodeNetwork network, TimeProvider time, CancellationToken ct)
    {
        using var timeout = new CancellationTokenSource(Timeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, ct);
        string awaited = "the container engine";
        try
        {
            if (Attachment.Of(task) is not [var first, ..])
            {
                return new ConnectionEnd { Error = "the task has no overlay network" };
            }

            if (await controller.GetContainerStatusAsync(either.Token) is not { Pid: > 0 and int pid })
            {
                return new ConnectionEnd { Error = "the task's container is not running" };
            }

            awaited = "the probes";
            var probes = new TaskProbes(pid, first, time);
            NetworkProbeResult result = await probes.RunAsync(request, network.DataPath, network.TransitAddressOf, either.Token);
            foreach (TunnelProbe tunnel in result.Tunnels)
            {
                tunnel.Handshake = network.HandshakeWith(tunnel.NodeId);
            }

            return new ConnectionEnd { Probe = result };
        }
        catch (NetworkException e)
        {
            return new ConnectionEnd { Error = e.Message };
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            return new ConnectionEnd { Error = $"timed out after {Timeout.TotalSeconds:0} s waiting for {awaited}" };
        }
    }
}
