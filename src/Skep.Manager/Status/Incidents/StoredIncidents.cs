using Docker.Swarmkit.V1;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Incidents;

/// <summary>The incidents in the store, from which any leader continues their alerts.</summary>
internal sealed class StoredIncidents(ClusterStore store) : IIncidentLog
{
    private static readonly StoredKind<StoredIncident> Stored = new("skep.incident.v1", StoredIncident.Parser);

    public IReadOnlyList<StoredIncident> All() => store.Read(Stored.All).ConvertAll(static s => s.Value);

    public Task ChangeAsync(string id, Func<StoredIncident?, StoredIncident?> change, CancellationToken ct) => store.UpdateAsync(
        tx =>
        {
            if (change(Stored.Find(tx, id)) is { } changed)
            {
                Stored.Put(tx, id, changed);
            }
            else
            {
                Stored.Remove(tx, id);
            }
        },
        ct);
}
