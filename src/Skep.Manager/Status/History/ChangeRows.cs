using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Specs;
using Skep.Store;
using Skep.V1;
using Availability = Docker.Swarmkit.V1.NodeSpec.Types.Availability;
using Kind = Skep.V1.HistoryRow.Types.Kind;
using State = Docker.Swarmkit.V1.NodeStatus.Types.State;
using UpdateState = Docker.Swarmkit.V1.UpdateStatus.Types.UpdateState;

namespace Skep.Manager.History;

/// <summary>Describes a change of a service or a node for users. The rows have no time and no subject yet. Pure.</summary>
internal static class ChangeRows
{
    private const int MaxChanges = 20;

    /// <summary>The row for a change of a service; null if there is nothing to report.</summary>
    public static HistoryRow? Of(StoreChangeKind kind, Service? old, Service service)
    {
        if (old is null)
        {
            return kind == StoreChangeKind.Remove ? Row(Kind.ServiceRemoved, "removed") : Row(Kind.ServiceCreated, "created");
        }
        List<FieldChange> changes = Equals(old.Spec, service.Spec) ? [] : SpecChanges.Between(old.Spec, service.Spec);
        // The autoscaler leaves the status of the last update as it is.
        if (service.UpdateStatus is { } update && !update.Equals(old.UpdateStatus) && Of(update) is { } row)
        {
            row.Changes.Add(changes.Take(MaxChanges));
            return row;
        }
        return changes switch
        {
            [] => null,
            [{ Field: "replicated.replicas" } c] => Row(Kind.ServiceScaled, $"scaled from {c.From} to {Replicas(c.To)}"),
            [{ Field: "task.force_update" }] => Row(Kind.ServiceUpdated, "restarted with the same spec"),
            _ => Updated(Kind.ServiceUpdated, changes),
        };
    }

    /// <summary>The rows for a change of a node. A new leader's wait for the node's next heartbeat produces no row.</summary>
    public static IEnumerable<HistoryRow> Of(StoreChangeKind kind, Node? old, Node node)
    {
        if (Presence(kind, old, node) is { } presence)
        {
            yield return presence;
        }
        if (old is null || Equals(old.Spec, node.Spec))
        {
            yield break;
        }
        List<FieldChange> changes = SpecChanges.Between(old.Spec, node.Spec);
        if (changes.RemoveAll(static c => c.Field == "availability") > 0)
        {
            yield return node.Spec?.Availability switch
            {
                Availability.Drain => Row(Kind.NodeDrained, "drained"),
                Availability.Pause => Row(Kind.NodePaused, "paused"),
                _ => Row(Kind.NodeActivated, "activated"),
            };
        }
        if (changes.Count > 0)
        {
            yield return Updated(Kind.NodeUpdated, changes);
        }
    }

    // A node has joined when it first describes itself; before that it has no name.
    private static HistoryRow? Presence(StoreChangeKind kind, Node? old, Node node) => (old?.Status?.State, node.Status?.State) switch
    {
        _ when kind == StoreChangeKind.Remove => Row(Kind.NodeRemoved, "removed"),
        _ when old?.Description is null && node.Description is not null => Row(Kind.NodeJoined, "joined"),
        (not State.Down, State.Down) => Trouble(Kind.NodeDown, node.Status!.Message is [_, ..] why ? $"went down: {why}" : "went down"),
        (State.Down, State.Ready) => Row(Kind.NodeReady, "reconnected"),
        _ => null,
    };

    private static HistoryRow? Of(UpdateStatus update) => update.State switch
    {
        UpdateState.Paused when UpdateMessages.AwaitsPromotion(update) => null,
        UpdateState.Paused => Trouble(Kind.UpdatePaused, update.Message),
        UpdateState.Completed => Row(Kind.UpdateCompleted, "update completed"),
        UpdateState.RollbackStarted => Trouble(Kind.RollbackStarted, update.Message),
        UpdateState.RollbackPaused => Trouble(Kind.RollbackPaused, update.Message),
        UpdateState.RollbackCompleted => Row(Kind.RollbackCompleted, "rollback completed"),
        _ => null,
    };

    private static HistoryRow Updated(Kind kind, List<FieldChange> changes) => new()
    {
        Kind = kind,
        Summary = changes.Count == 1 ? "updated 1 field" : $"updated {changes.Count} fields",
        Changes = { changes.Take(MaxChanges) },
    };

    private static string Replicas(string count) => count == "1" ? "1 replica" : $"{count} replicas";

    private static HistoryRow Row(Kind kind, string summary) => new() { Kind = kind, Summary = summary };

    private static HistoryRow Trouble(Kind kind, string summary) =>
        new() { Kind = kind, Summary = SpecChanges.Cut(summary), Trouble = true };
}
