using Docker.Swarmkit.V1;
using Skep.Specs;
using Skep.V1;

namespace Skep.Manager.Stacks;

/// <summary>The fields in which an existing network differs from its declaration. Pure.</summary>
internal static class NetworkDifferences
{
    public static List<FieldChange> Between(NetworkSpec stored, NetworkSpec declared) =>
        SpecChanges.Between(WithDefaults(stored), WithDefaults(declared));

    private static NetworkSpec WithDefaults(NetworkSpec spec)
    {
        NetworkSpec full = spec.Clone();
        full.DriverConfig ??= new();
        full.DriverConfig.Name = full.DriverConfig.Name.Length > 0 ? full.DriverConfig.Name : OverlayNetworks.Driver;
        full.Ipam?.Driver = full.Ipam.Driver is { Name: "" or "default", Options.Count: 0 } ? null : full.Ipam.Driver;
        return full;
    }
}
