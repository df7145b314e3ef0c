using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Alerts;

/// <summary>The receivers of alerts in the store, by their names in lower case.</summary>
internal static class StoredReceivers
{
    public static StoredKind<StoredReceiver> Kind { get; } = new(ConfidentialKinds.Prefix + "alert-receiver.v1", StoredReceiver.Parser);

    public static List<StoredReceiver> All(ClusterStore store) =>
        [.. store.Read(Kind.All).OrderBy(static r => r.Key, StringComparer.Ordinal).Select(static r => r.Value)];
}
