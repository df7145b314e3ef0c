using Skep.V1;

namespace Skep.Networking.Dns;

/// <summary>
/// The names of the endpoint table. Thread-safe: an update holds the lock for one entry, and a lookup for the addresses that it
/// returns, however many services and tasks there are.
/// </summary>
internal sealed class NameIndex(Random random)
{
    private readonly Lock _lock = new();
    private readonly Dictionary<string, NameOwner> _byKey = [];
    private readonly Dictionary<string, NetworkNames> _networks = [];

    public void Put(EndpointEntry entry) => Replace(entry.Key, NameOwner.Of(entry));

    public void Remove(EndpointEntry entry) => Replace(entry.Key, null);

    /// <summary>
    /// Resolves a canonical name. The kinds of names count in their order, and the client's stack comes before others. Among
    /// equals, NAME takes precedence over NAME.NETWORK, and then the first network that has it.
    /// </summary>
    /// <inheritdoc cref="NetworkNames.Resolve" path="/returns"/>
    public int? Resolve(DnsClient client, ReadOnlySpan<char> name, bool ipv6, Span<UInt128> addresses)
    {
        var services = new NameSearch(client, client.Networks[0], ipv6, NameKind.Service, OwnStackOnly: false);
        lock (_lock)
        {
            return ResolveOwnStackFirst(services, name, addresses)
                ?? ResolveOwnStackFirst(services with { Kind = NameKind.Hostname }, name, addresses)
                ?? ResolveOnNetworks(services with { Kind = NameKind.Container }, name, addresses);
        }
    }

    public string? NameOf(ClientNetwork network, UInt128 address)
    {
        lock (_lock)
        {
            return _networks.GetValueOrDefault(network.Id)?.NameOf(address);
        }
    }

    private int? ResolveOwnStackFirst(NameSearch search, ReadOnlySpan<char> name, Span<UInt128> addresses)
    {
        int? own = search.Client.Stack.Length > 0 ? ResolveOnNetworks(search with { OwnStackOnly = true }, name, addresses) : null;
        return own ?? ResolveOnNetworks(search, name, addresses);
    }

    private int? ResolveOnNetworks(NameSearch search, ReadOnlySpan<char> name, Span<UInt128> addresses)
    {
        foreach (ClientNetwork network in search.Client.Networks)
        {
            if (ResolveOn(search with { Network = network }, name, addresses) is { } count)
            {
                return count;
            }
        }

        foreach (ClientNetwork network in search.Client.Networks)
        {
            int dot = name.Length - network.Name.Length - 1;
            if (dot > 0 && name[dot] == '.' && name.EndsWith(network.Name, StringComparison.Ordinal)
                && ResolveOn(search with { Network = network }, name[..dot], addresses) is { } count)
            {
                return count;
            }
        }

        return null;
    }

    private int? ResolveOn(NameSearch search, ReadOnlySpan<char> name, Span<UInt128> addresses) =>
        _networks.GetValueOrDefault(search.Network.Id)?.Resolve(search, name, addresses, random);

    private void Replace(string key, NameOwner? owner)
    {
        lock (_lock)
        {
            if (_byKey.Remove(key, out NameOwner? old))
            {
                NetworkNames names = _networks[old.NetworkId];
                names.Remove(old);
                if (names.IsEmpty)
                {
                    _networks.Remove(old.NetworkId);
                }
            }

            if (owner is not null)
            {
                if (!_networks.TryGetValue(owner.NetworkId, out NetworkNames? names))
                {
                    _networks[owner.NetworkId] = names = new();
                }

                names.Add(owner);
                _byKey[key] = owner;
            }
        }
    }
}
