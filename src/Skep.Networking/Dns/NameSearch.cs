namespace Skep.Networking.Dns;

/// <summary>One step of a lookup, on one of the client's networks.</summary>
/// <param name="Hostnames">Whether it looks at the host names of tasks, instead of the names of services and tasks.</param>
/// <param name="OwnStackOnly">Whether it ignores what does not belong to the client's stack.</param>
internal readonly record struct NameSearch(DnsClient Client, ClientNetwork Network, bool IPv6, bool Hostnames, bool OwnStackOnly)
{
    /// <summary>The client's own address; null if it has none in the family.</summary>
    public UInt128? OwnAddress => IPv6 ? Network.SourceIPv6 : Network.Source;
}
