using Docker.Swarmkit.V1;
using Skep.Specs.Notations;
using F = Skep.Specs.Flags.ServiceFlags;

namespace Skep.Specs.Flags;

/// <summary>The networks that a service's tasks are attached to.</summary>
internal static class NetworkFlags
{
    public static void Merge(GivenFlags flags, IList<NetworkAttachmentConfig> networks)
    {
        if (flags.Has(F.Network.All))
        {
            List<string> before = [.. networks.Select(n => n.Target)];
            networks.Clear();
            Add(flags, networks, F.Network.All);
            F.Network.WarnOfDropped(flags, before.Except(networks.Select(n => n.Target)).Select(id => flags.Networks.Find(id)?.Name ?? id));
        }
        foreach (string name in flags.Values(F.Network.Remove))
        {
            Remove(networks, IdOf(flags, F.Network.Remove, name), name);
        }
        Add(flags, networks, F.Network.Add);
    }

    private static void Add(GivenFlags flags, IList<NetworkAttachmentConfig> networks, Flag flag)
    {
        foreach (NetworkAttachmentConfig network in flags.Entries(flag, NetworkSyntax.Parse))
        {
            network.Target = IdOf(flags, flag, network.Target);
            Remove(networks, network.Target);
            networks.Add(network);
        }
    }

    private static void Remove(IList<NetworkAttachmentConfig> networks, params string[] targets) =>
        networks.Where(n => targets.Contains(n.Target)).ToList().ForEach(n => networks.Remove(n));

    private static string IdOf(GivenFlags flags, Flag flag, string name) =>
        flags.Networks.Find(name)?.Id ?? throw new FlagException(flag, $"network {name} not found");
}
