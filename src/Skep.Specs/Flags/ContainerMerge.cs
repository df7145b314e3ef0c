using Docker.Swarmkit.V1;
using F = Skep.Specs.Flags.ServiceFlags;

namespace Skep.Specs.Flags;

/// <summary>The settings that only containers have.</summary>
internal static class ContainerMerge
{
    public static void Merge(GivenFlags flags, ContainerSpec container)
    {
        container.Image = flags.Text(F.Image, container.Image);
        container.Tty = flags.Switch(F.Tty, container.Tty);
        container.OpenStdin = flags.Switch(F.OpenStdin, container.OpenStdin);
        container.Init = flags.Has(F.Init) ? flags.Switch(F.Init, false) : container.Init;
        F.ContainerLabel.Merge(flags, container.Labels);
        F.Sysctl.Merge(flags, container.Sysctls);
        container.Healthcheck = HealthFlags.Merge(flags, container.Healthcheck);
        HostFlags.Merge(flags, container.Hosts);
        MergeDns(flags, container);
        if (flags.Has(F.Isolation))
        {
            container.Isolation = flags.Choice(F.Isolation) switch
            {
                "process" => ContainerSpec.Types.Isolation.Process,
                "hyperv" => ContainerSpec.Types.Isolation.Hyperv,
                _ => ContainerSpec.Types.Isolation.Default,
            };
        }
    }

    private static void MergeDns(GivenFlags flags, ContainerSpec container)
    {
        ContainerSpec.Types.DNSConfig dns = container.DnsConfig ?? new();
        F.Dns.Merge(flags, dns.Nameservers, flags.Values, d => d);
        F.DnsSearch.Merge(flags, dns.Search, flags.Values, d => d);
        F.DnsOption.Merge(flags, dns.Options, flags.Values, d => d);
        container.DnsConfig = container.DnsConfig is null && dns.Equals(new()) ? null : dns;
    }
}
