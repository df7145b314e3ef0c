using Docker.Swarmkit.V1;
using Skep.Specs.Notations;
using F = Skep.Specs.Flags.ServiceFlags;

namespace Skep.Specs.Flags;

/// <summary>The ports that a service publishes, and how its name resolves.</summary>
internal static class PortMerge
{
    public static EndpointSpec? Merge(GivenFlags flags, EndpointSpec? present)
    {
        EndpointSpec endpoint = present ?? new();
        IList<PortConfig> ports = endpoint.Ports;
        if (flags.Has(F.Ports.All))
        {
            List<PortConfig> before = [.. ports];
            ports.Clear();
            flags.Values(F.Ports.All, NamedPortSyntax.Parse).ForEach(ports.Add);
            F.Ports.WarnOfDropped(flags, before.Where(b => !ports.Any(p => Matches(b, p))).Select(Text));
        }
        foreach (PortConfig removed in flags.Entries(F.Ports.Remove, PortSyntax.Parse))
        {
            foreach (PortConfig port in ports.Where(p => Matches(removed, p)).ToList())
            {
                ports.Remove(port);
            }
        }
        foreach (Flag flag in (Flag[])[F.Publish, F.Ports.Add])
        {
            foreach (PortConfig added in flags.Entries(flag, PortSyntax.Parse))
            {
                // If the published port is taken by another entry, the new one is still added, and the manager reports the conflict.
                PortConfig? existing = ports.FirstOrDefault(
                    p => Matches(added, p) && (added.PublishedPort != 0 || p.PublishMode == added.PublishMode));
                if (existing is null)
                {
                    ports.Add(added);
                }
                else
                {
                    existing.PublishMode = added.PublishMode;
                }
            }
        }
        if (flags.Has(F.EndpointMode))
        {
            endpoint.Mode = flags.Choice(F.EndpointMode) == "vip"
                ? EndpointSpec.Types.ResolutionMode.Vip
                : EndpointSpec.Types.ResolutionMode.Dnsrr;
        }
        return present is null && endpoint.Equals(new()) ? null : endpoint;
    }

    // A published port of 0 matches any port.
    private static bool Matches(PortConfig wanted, PortConfig port) =>
        port.TargetPort == wanted.TargetPort && port.Protocol == wanted.Protocol
            && (wanted.PublishedPort == 0 || wanted.PublishedPort == port.PublishedPort);

    private static string Text(PortConfig port) =>
        $"{(port.PublishedPort == 0 ? "" : port.PublishedPort + ":")}{port.TargetPort}/{Scalars.Keyword(port.Protocol)}";
}
