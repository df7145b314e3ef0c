using Skep.Identity;
using Skep.Identity.Certificates;
using Skep.Identity.Tls;

namespace Skep.Node.Relay;

/// <summary>Opens authenticated streams to servers. Both functions throw <see cref="IOException"/>.</summary>
/// <param name="Manager">Gets the manager's address.</param>
/// <param name="Broker">Gets the broker's node and address.</param>
internal sealed record RelayDialer(
    Func<string, CancellationToken, Task<SocketSslStream>> Manager, Func<string, string, CancellationToken, Task<SocketSslStream>> Broker)
{
    /// <summary>With the node's certificate, which only the daemon has.</summary>
    public static RelayDialer As(NodeIdentitySource node) => new(
        (address, ct) => RelayStream.DialAsync(node, address, ct), (nodeId, address, ct) =>
            BrokerStream.DialAsync(node, nodeId, address, ct));

    /// <summary>With a credential that is valid only for relaying.</summary>
    public static RelayDialer With(Func<(RootCa Root, RelayCredential Credential)> current)
    {
        async Task<SocketSslStream> DialAsync(string? nodeId, string address, CancellationToken ct)
        {
            (RootCa root, RelayCredential credential) = current();
            return await RelayStream.TryDialAsync(root, credential, nodeId, address, ct)
                ?? throw new EarlierServerException("it runs an earlier release, which only the daemon can reach");
        }
        return new((address, ct) => DialAsync(null, address, ct), DialAsync);
    }
}

/// <summary>No server was reached, and one of them accepts only a node's certificate.</summary>
internal sealed class EarlierServerException(string message) : IOException(message);
