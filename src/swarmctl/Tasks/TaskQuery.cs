using Docker.Swarmkit.V1;
using Skep.Api;
using Swarmctl.Connection;
using Swarmctl.Flags;

namespace Swarmctl.Tasks;

/// <summary>Fetches the tasks that match the filters of a list.</summary>
internal static class TaskQuery
{
    /// <param name="filters">The filters that the user gave.</param>
    /// <param name="within">The filters that the command itself adds.</param>
    public static async Task<IEnumerable<SwarmTask>> FindAsync(
        Session s, Filters filters, ListTasksRequest.Types.Filters within, CancellationToken ct)
    {
        within.DesiredStates.Add(filters.Choices<TaskState>("desired-state"));
        foreach (string service in filters.Of("service"))
        {
            within.ServiceIds.Add((await s.ServiceAsync(service, ct)).Id);
        }
        foreach (string node in filters.Of("node"))
        {
            within.NodeIds.Add((await s.NodeAsync(node, ct)).Id);
        }
        return (await s.Control.ListTasksAsync(new() { Filters = within }, cancellationToken: ct)).Tasks
            .Where(t => filters.Match(t.Id, ObjectNames.Of(t)) && filters.Labels("label", t.ServiceAnnotations?.Labels));
    }
}
