using Skep.Networking.Model;
using Skep.Specs;

namespace Skep.Networking.Dns;

/// <summary>A local task that may send queries.</summary>
/// <param name="Networks">In the order in which they are searched.</param>
internal sealed record DnsClient(string TaskId, ClientNetwork[] Networks, OtherNames OtherNames)
{
    public string ServiceId { get; private init; } = "";

    /// <summary>Empty for none.</summary>
    public string Stack { get; private init; } = "";

    /// <summary>The parts of a task that <see cref="Of"/> reads. Its environment, for one, may contain passwords.</summary>
    public static SwarmTask Strip(SwarmTask task)
    {
        var stripped = new SwarmTask
        {
            Id = task.Id,
            ServiceId = task.ServiceId,
            Networks = { task.Networks },
            ServiceAnnotations = new(),
            Spec = task.Spec?.Attachment is { } attachment
                ? new() { Attachment = attachment }
                : new() { Container = new() { DnsConfig = task.Spec?.Container?.DnsConfig } },
        };
        if (StackLabels.StackOf(task.ServiceAnnotations) is { } stack)
        {
            stripped.ServiceAnnotations.Labels[StackLabels.Namespace] = stack;
        }

        return stripped;
    }

    /// <summary>Null for a task without overlay networks, or with one that this node does not support.</summary>
    public static DnsClient? Of(SwarmTask task)
    {
        IReadOnlyList<Attachment> attachments;
        try
        {
            attachments = Attachment.Of(task);
        }
        catch (NetworkException)
        {
            // Such a task never starts, and its status has the reason.
            return null;
        }

        OtherNames others = task.Spec?.Container?.DnsConfig?.Nameservers.Count > 0 ? OtherNames.Refuse
            : attachments.All(static a => a.Network.IsInternal) ? OtherNames.NotFound
            : OtherNames.Forward;
        return attachments.Count == 0 ? null : new(task.Id, [.. attachments.Select(ClientNetwork.Of)], others)
        {
            ServiceId = task.ServiceId,
            Stack = StackLabels.StackOf(task.ServiceAnnotations) ?? "",
        };
    }
}

/// <summary>How a client's queries for names outside its networks are handled.</summary>
internal enum OtherNames
{
    Forward,

    /// <summary>The task has its own name servers, which the engine tries after REFUSED.</summary>
    Refuse,

    /// <summary>All of the task's networks are internal. Resolvers retry after REFUSED and SERVFAIL, but not after NXDOMAIN.</summary>
    NotFound,
}

/// <param name="Name">The network's canonical name.</param>
/// <param name="Source">The client's IPv4 address on the network.</param>
internal sealed record ClientNetwork(
    string Id, string Name, UInt128 Source, (UInt128 First, UInt128 Last) IPv4, (UInt128 First, UInt128 Last)? IPv6)
{
    /// <summary>The client's IPv6 address on the network.</summary>
    public UInt128? SourceIPv6 { get; private init; }

    public static ClientNetwork Of(Attachment a) => new(
        a.Network.Id, DnsName.Canonical(a.Network.Name), AddressBits.Of(a.IPv4), AddressBits.Of(a.Network.IPv4.Range),
        a.Network.IPv6 is { } six ? AddressBits.Of(six.Range) : null)
    {
        SourceIPv6 = a.IPv6 is { } own ? AddressBits.Of(own) : null,
    };

    public bool Contains(UInt128 address) =>
        (address >= IPv4.First && address <= IPv4.Last) || (IPv6 is var (first, last) && address >= first && address <= last);
}
