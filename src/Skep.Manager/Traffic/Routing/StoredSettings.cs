using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Routing;

/// <summary>The cluster's settings for HTTP routing and certificates.</summary>
public static class StoredSettings
{
    private const string Key = "default";

    private static readonly StoredKind<RoutingSettings> Kind = SharedKinds.Routing;

    public static RoutingSettings Of(IStoreLists view) => Kind.All(view).FirstOrDefault().Value ?? new();

    /// <summary>The settings in a resource; null if it is another one.</summary>
    public static RoutingSettings? Read(Docker.Swarmkit.V1.Resource stored) => Kind.Read(stored)?.Value;

    public static void Put(WriteTransaction tx, RoutingSettings settings) => Kind.Put(tx, Key, settings);
}
