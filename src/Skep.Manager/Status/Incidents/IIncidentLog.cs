using Docker.Swarmkit.V1;
using Skep.V1;

namespace Skep.Manager.Incidents;

/// <summary>Where incidents and the progress of their alerts are kept.</summary>
internal interface IIncidentLog
{
    IReadOnlyList<StoredIncident> All();

    /// <summary>Changes one incident atomically.</summary>
    /// <param name="change">Gets and returns null for an incident that does not exist.</param>
    Task ChangeAsync(string id, Func<StoredIncident?, StoredIncident?> change, CancellationToken ct);
}
