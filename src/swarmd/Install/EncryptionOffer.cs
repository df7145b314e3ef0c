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
        try
        {
            await new TrafficEncryption.TrafficEncryptionClient(channel)
                .UpdateAsync(new() { Enabled = true }, deadline: DateTime.UtcNow + Timeout, cancellationToken: ct);
            return "Encryption is turned on; swarmctl cluster status shows its state.";
        }
        catch (RpcException e)
        {
            throw new NodeStartException(
                $"swarmd is installed, but encryption was not turned on: {e.Status.Detail}. To try again: {OverlayNetworks.EncryptCommand}",
                e);
        }
    }
}
