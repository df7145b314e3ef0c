using Grpc.Core;
using Grpc.Net.Client;
using Skep.Networking.Encryption;
using Skep.Node;
using Skep.Specs;
using Skep.V1;

namespace Swarmd.Install;

/// <summary>Asks the person who has just created a cluster whether its traffic should be encrypted.</summary>
internal static class EncryptionOffer
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(250);

    // A script may have a terminal too, as under ssh -t, and must not wait for ever.
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromMinutes(1);

    public static async Task MakeAsync(NodeOptions options, CancellationToken ct)
    {
        if (Console.IsInputRedirected || Console.IsOutputRedirected)
        {
            return;
        }
        Console.WriteLine();
        if ((await WireGuardSupport.ProbeAsync()).WhyMissing is { } why)
        {
            Console.WriteLine($"Traffic between nodes cannot be encrypted yet: {why}. Then run: {OverlayNetworks.EncryptCommand}");
            return;
        }
        Console.Write(
            "Encrypt the containers' traffic between nodes with WireGuard? Each node then needs wireguard-tools, and UDP port "
            + $"{options.WireGuardPort} open. [y/N] ");
        Task<string?> answer = Task.Run(Console.ReadLine, CancellationToken.None);
        await Task.WhenAny(answer, Task.Delay(AnswerTimeout, ct));
        bool isWanted = answer.IsCompleted && (await answer)?.Trim().ToUpperInvariant() is "Y" or "YES";
        Console.WriteLine(isWanted ? await EnableAsync(options, ct) : $"To turn it on later: {OverlayNetworks.EncryptCommand}");
    }

    private static async Task<string> EnableAsync(NodeOptions options, CancellationToken ct)
    {
        using GrpcChannel channel = OwnCluster.Connect(options);
        var encryption = new TrafficEncryption.TrafficEncryptionClient(channel);
        DateTime until = DateTime.UtcNow + Timeout;
        while (true)
        {
            try
            {
                await encryption.UpdateAsync(new() { Enabled = true }, deadline: DateTime.UtcNow + Timeout, cancellationToken: ct);
                return "Encryption is turned on; swarmctl cluster status shows its state.";
            }
            catch (RpcException e) when (e.StatusCode is StatusCode.FailedPrecondition && DateTime.UtcNow < until)
            {
                // The node has just started, and has yet to report its version and its support for WireGuard.
                await Task.Delay(RetryDelay, ct);
            }
            catch (RpcException e)
            {
                throw new NodeStartException(
                    $"swarmd is installed, but encryption was not turned on: {e.Status.Detail}. "
                    + $"To try again: {OverlayNetworks.EncryptCommand}",
                    e);
            }
        }
    }
}
