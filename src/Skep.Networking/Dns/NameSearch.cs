namespace Skep.Networking.Dns;

/// <summary>The kinds of names, by precedence.</summary>
internal enum NameKind
{
    /// <summary>The names and aliases of services and their tasks.</summary>
    Service,

    /// <summary>The host names of those tasks.</summary>
    Hostname,

    /// <summary>All names of containers without a service. Any node can attach one, so they never shadow the others.</summary>
    Container,
}

/// <summary>One step of a lookup, on one of the client's networks.</summary>
/// <param name="OwnStackOnly">Whether it ignores what does not belong to the client's stack.</param>
internal readonly record struct NameSearch(DnsClient Client, ClientNetwork Network, bool IPv6, NameKind Kind, bool OwnStackOnly)
{
    /// <summary>The client's own address; null if it has none in the family.</summary>
    public UInt128? OwnAddress => IPv6 ? Network.SourceIPv6 : Network.Source;
}
