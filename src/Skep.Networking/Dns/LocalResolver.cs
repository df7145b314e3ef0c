using System.Buffers;

namespace Skep.Networking.Dns;

/// <summary>Decides what happens to a query, and writes all responses that need no other server. It allocates nothing.</summary>
internal static class LocalResolver
{
    /// <param name="client">Null for an unknown source.</param>
    /// <param name="buffer">At least <see cref="ResponseWriter.MaxUdpLength"/> bytes.</param>
    /// <returns>The response's length. With <see cref="Outcome.Forwarded"/> there is none, and the caller forwards the query.</returns>
    public static (Outcome Outcome, int Length) Resolve(
        NameIndex index, DnsClient? client, ReadOnlySpan<byte> message, in DnsQuery query, bool tcp, Span<byte> buffer)
    {
        var response = new ResponseWriter(message, query, tcp ? buffer : buffer[..query.UdpLimit(ResponseWriter.MaxUdpLength)]);
        if (query.Error != ResponseCode.NoError)
        {
            return (query.Error == ResponseCode.FormatError ? Outcome.Malformed : Outcome.Refused, response.Finish(query.Error));
        }

        // A forwarded zone transfer would have the permissions of the host's address.
        if (client is null || query.Class != Wire.InternetClass || query.Type is RecordType.Axfr or RecordType.Ixfr)
        {
            return (Outcome.Refused, response.Finish(ResponseCode.Refused));
        }

        ReadOnlySpan<char> name = DnsName.Decode(query.NameIn(message), stackalloc char[Wire.MaxNameLength]);
        if ((Reverse(index, client, name, query, ref response) ?? ByName(index, client, name, query, tcp, ref response)) is { } length)
        {
            return (Outcome.Local, length);
        }

        return client.OtherNames switch
        {
            OtherNames.Refuse => (Outcome.Refused, response.Finish(ResponseCode.Refused)),
            OtherNames.NotFound => (Outcome.Local, response.Finish(ResponseCode.NameError, Wire.Authoritative)),
            _ => (Outcome.Forwarded, 0),
        };
    }

    // A name without addresses gets NOERROR: NXDOMAIN would deny its other record types, and make musl try the search domains.
    // Without an SOA record, resolvers do not cache the empty response.
    private static int? ByName(
        NameIndex index, DnsClient client, scoped ReadOnlySpan<char> name, in DnsQuery query, bool tcp, ref ResponseWriter response)
    {
        int capacity = query.IsForAddress ? response.AddressCapacity : 0;
        UInt128[] addresses = ArrayPool<UInt128>.Shared.Rent(capacity);
        int? count = index.Resolve(client, name, query.Type == RecordType.Aaaa, addresses.AsSpan(0, capacity));
        foreach (UInt128 address in addresses.AsSpan(0, Math.Min(count ?? 0, capacity)))
        {
            response.AddAddress(address);
        }

        ArrayPool<UInt128>.Shared.Return(addresses);

        // A truncated response keeps its records for clients without TCP. Over TCP, the random subset is all that a client can get.
        bool truncated = !tcp && query.IsForAddress && count > capacity;
        return count is null ? null : response.Finish(ResponseCode.NoError, Wire.Authoritative | (truncated ? Wire.Truncated : 0));
    }

    private static int? Reverse(
        NameIndex index, DnsClient client, scoped ReadOnlySpan<char> name, in DnsQuery query, ref ResponseWriter response)
    {
        if (!AddressBits.TryParseReverse(name, out UInt128 address) || NetworkOf(client, address) is not { } network)
        {
            return null;
        }

        Span<byte> buffer = stackalloc byte[Wire.MaxNameLength];
        ReadOnlySpan<byte> target = index.NameOf(network, address) is { } owner ? DnsName.Encode(owner, network.Name, buffer) : [];
        if (target.IsEmpty)
        {
            return response.Finish(ResponseCode.NameError, Wire.Authoritative);
        }

        if (query.Type == RecordType.Ptr)
        {
            response.AddName(target);
        }

        return response.Finish(ResponseCode.NoError, Wire.Authoritative);
    }

    private static ClientNetwork? NetworkOf(DnsClient client, UInt128 address)
    {
        foreach (ClientNetwork network in client.Networks)
        {
            if (network.Contains(address))
            {
                return network;
            }
        }

        return null;
    }
}
