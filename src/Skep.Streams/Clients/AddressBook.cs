using System.Net;
using Skep.Streams.Brokers;
using Skep.Streams.Metadata;

namespace Skep.Streams.Clients;

/// <summary>
/// The broker addresses that a client is given. All brokers must give it the same ones, so they depend on the broker that the client first
/// connected to, not on the one that responds.
/// </summary>
/// <param name="broker">The responding broker.</param>
internal sealed class AddressBook(LocalBroker broker, ClientPeer peer)
{
    /// <summary>The brokers that serve.</summary>
    public IEnumerable<(int Id, string Host, int Port, string? Rack)> All => broker.Metadata.Brokers.Values
        .Where(static b => b.Record.IsAlive)
        .Select(b => (Known: b, At: Of(b)))
        .Select(static b => (b.Known.Id, b.At.Host, b.At.Port, b.Known.Start.Rack.Length > 0 ? b.Known.Start.Rack : null));

    /// <summary>The responding broker's address for this client.</summary>
    public (string Host, int Port) Here => broker.Metadata.Brokers.TryGetValue(broker.Self?.Id ?? 0, out Metadata.Broker? self)
        ? Of(self)
        : (Text(peer.CameTo.Address), peer.CameTo.Port);

    /// <summary>
    /// Whether this broker is the one that lists consumer groups and transactions. Every broker knows them all, and clients concatenate
    /// the lists of all brokers.
    /// </summary>
    public bool ListsGroups => broker.Self is { } self
        && broker.Metadata.Brokers.Values.All(b => b.Id >= self.Id || !b.Record.IsAlive);

    /// <summary>
    /// Whether a client gets the advertised address of the broker that it has connected to. The socket's address may be behind a forwarded
    /// port, and certificates name the advertised one. Only a local client without TLS keeps the loopback, because a machine often cannot
    /// reach its own public address; unless the advertised address can only be that of a tunnel or proxy on this machine.
    /// </summary>
    public static bool GetsAdvertised(StreamsBrokerOptions options, bool isLocal) => options.IsAdvertisedExplicitly
        && (!isLocal || options.Tls is not null || IPAddress.IsLoopback(options.Listen.Address) || options.AdvertisedHost == "localhost"
            || (IPAddress.TryParse(options.AdvertisedHost, out IPAddress? address) && IPAddress.IsLoopback(address)));

    private (string Host, int Port) Of(Metadata.Broker other)
    {
        if (peer.Relay is { } relay)
        {
            return (relay.Host, relay.BasePort + other.Id);
        }

        // A broker that proxies clients listens on the loopback, so a host that it advertises is the operator's choice.
        int by = peer.By ?? broker.Self?.Id ?? 0;
        bool isAdvertised = other.Start.ClientsHost.Length > 0 && (other.Id != by || peer.GetsAdvertised || peer.By is not null);
        return isAdvertised ? (other.Start.ClientsHost.Trim('[', ']'), other.Start.ClientsPort)
            : other.Id == by ? (Text(peer.CameTo.Address), peer.CameTo.Port)
            : broker.Metadata.Brokers.GetValueOrDefault(by)?.Start.Loopback == other.Start.Loopback
                ? (IPAddress.Loopback.ToString(), other.Start.ClientsPort)
            : (Loopback.AddressOf(other.Id).ToString(), peer.CameTo.Port);
    }

    private static string Text(IPAddress address) => (address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address).ToString();
}
