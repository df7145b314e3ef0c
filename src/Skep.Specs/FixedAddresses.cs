using System.Net;
using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Specs.Labels;
using Skep.Specs.Validation;

namespace Skep.Specs;

/// <summary>The addresses that a service requests for its task. Each task of its slot gets them. Pure.</summary>
public static class FixedAddresses
{
    /// <summary>Begins the keys of a subnet's reserved addresses that are set aside for services which request them.</summary>
    public const string ReservedPrefix = "skep.fixed.";

    /// <summary>Adds the errors of a new or updated spec. What the stored spec already has is accepted.</summary>
    /// <param name="findHolder">Describes what else has an address on a network, such as "service web"; null if nothing does.</param>
    public static void Check(
        ServiceSpec spec, ServiceSpec? stored, Func<string, Network?> find, Func<string, IPAddress, string?> findHolder, SpecErrors errors)
    {
        if (!Of(spec).Any())
        {
            return;
        }
        bool wasInvalid = Of(stored).Any() && !RunsOneAtATime(stored!);
        errors.AddIf(
            !RunsOneAtATime(spec) && !wasInvalid,
            "task.networks",
            "a fixed address belongs to one task at a time: use one replica, without start-first, canaries or autoscaling");
        foreach ((string target, string text) in Of(spec).Except(Of(stored)))
        {
            if (find(target) is { } network && WhyUnavailable(network, text, findHolder) is { } why)
            {
                string name = UserText.Short(network.Spec.Annotations.Name);
                errors.Add("task.networks", $"address {UserText.Short(text)} on network {name} {why}");
            }
        }
    }

    /// <summary>The subnet that has an address; null if there is none.</summary>
    public static IPAMConfig? SubnetOf(IPAddress address, IPAMOptions? ipam) =>
        ipam?.Configs.FirstOrDefault(config => IPNetwork.TryParse(config.Subnet, out IPNetwork subnet) && subnet.Contains(address));

    /// <summary>Why a cluster cannot keep fixed addresses; null if it can.</summary>
    public static string? WhyUnsupported(IEnumerable<Node> nodes) => nodes.FindManagerWithout(Feature.FixedAddresses) is { } manager
        ? $"fixed addresses need Skep 0.4 or later on all managers: upgrade {ObjectNames.Of(manager)}"
        : null;

    /// <summary>Whether a spec requests an address on a network.</summary>
    public static bool Has(ServiceSpec spec, string network, IPAddress address) =>
        Of(spec).Any(own => own.Network == network && address.Equals(Parse(own.Address)));

    /// <summary>Parses an address, with or without its prefix length; null if it is invalid.</summary>
    public static IPAddress? Parse(string text) => IPAddress.TryParse(text.Split('/')[0], out IPAddress? address) ? address : null;

    /// <summary>The addresses that a spec requests.</summary>
    public static IEnumerable<(string Network, string Address)> Of(ServiceSpec? spec) =>
        SpecReferences.NetworksOf(spec).SelectMany(static n => n.Addresses, static (n, address) => (n.Target, address));

    /// <summary>Why nothing on a network can have an address, as the end of a sentence; null if something can.</summary>
    public static string? WhyUnusable(Network network, string text)
    {
        if (Parse(text) is not { } address)
        {
            return "is not an IP address";
        }
        if ((SubnetOf(address, network.Ipam) ?? SubnetOf(address, network.Spec.Ipam)) is not { } subnet)
        {
            return "is outside its subnets: declare a subnet that has it";
        }

        // Without a gateway in the spec, the address after the subnet's own becomes it.
        byte[] first = IPNetwork.Parse(subnet.Subnet).BaseAddress.GetAddressBytes();
        bool isOfSubnet = address.Equals(new IPAddress(first));
        first[^1]++;
        return isOfSubnet || address.Equals(Parse(subnet.Gateway) ?? new IPAddress(first))
            ? "is that of the subnet or its gateway: choose another"
            : null;
    }

    private static bool RunsOneAtATime(ServiceSpec spec) => NamedVolumes.HasOneTask(spec)
        && SkepLabels.Requested(spec) is { Canaries: null, Autoscaling: null }
        && spec.Update?.Order != UpdateConfig.Types.UpdateOrder.StartFirst
        && spec.Rollback?.Order != UpdateConfig.Types.UpdateOrder.StartFirst;

    private static string? WhyUnavailable(Network network, string text, Func<string, IPAddress, string?> findHolder)
    {
        if (WhyUnusable(network, text) is { } why)
        {
            return why;
        }
        string? holder = findHolder(network.Id, Parse(text)!);
        return holder is null ? null : $"belongs to {holder}: choose another, or remove that service first";
    }
}
