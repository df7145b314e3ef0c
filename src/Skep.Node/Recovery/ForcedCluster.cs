using Docker.Swarmkit.V1;
using Microsoft.Extensions.Logging;
using Skep.Coordination;
using Skep.Identity;
using Skep.Identity.Files;
using Skep.Identity.Keys;
using Skep.Manager.Recovery;
using Skep.Node.Managers;
using Skep.Node.StateFiles;
using Skep.Raft;
using Skep.Store.Durability;
using Skep.Store.Members;
using Skep.Streams.Managers;
using RaftMember = Skep.Raft.RaftMember;

namespace Skep.Node.Recovery;

/// <summary><c>--force-new-cluster</c>: a manager that has lost its quorum continues alone, with its whole log.</summary>
internal sealed partial class ForcedCluster(StateDirectory state, TimeProvider time, ILogger<ForcedCluster> logger)
{
    private const string Flag = "--force-new-cluster";

    /// <summary>Checks, before anything is created, that the state directory is a manager's.</summary>
    /// <exception cref="NodeStartException">It is not.</exception>
    public static void Check(StateDirectory state)
    {
        if (!File.Exists(state.NodeKey) || !File.Exists(state.RootCertificate))
        {
            throw new NodeStartException(
                $"{Flag}: no manager state in {state.Root}; specify a surviving manager's state directory with --state-dir, or "
                + "restore a backup with --restore FILE");
        }
    }

    /// <summary>Makes this member the only voter, before its log is opened for use.</summary>
    /// <param name="address">The advertised host:port.</param>
    /// <param name="ct">Stops before anything is written.</param>
    /// <exception cref="NodeStartException">This node is not a manager, or its log is unusable.</exception>
    public async Task RunAsync(NodeIdentity self, NodeKeyFile keys, string address, CancellationToken ct)
    {
        string directory = MemberFile.LogDirectoryIn(state);
        if (self.Role != NodeRole.Manager)
        {
            throw new NodeStartException(
                $"{Flag}: {state.Root} belongs to a worker and has no cluster state; use a manager's state directory, or "
                + "restore a backup with --restore FILE");
        }
        if (!RaftRecovery.HasLog(directory) || keys.Read().DataKeys is not { Writing: { } dataKey } dataKeys)
        {
            throw new NodeStartException(
                $"{Flag}: no Raft log in {directory}; use the state directory of a manager that has "
                + "one, or restore a backup with --restore FILE");
        }
        ulong member = MemberFile.Read(state, self.NodeId) ?? MemberIds.OfBootstrapper(self.NodeId);
        RaftRecovered found;
        try
        {
            found = await RaftRecovery.ForceSingleAsync(
                new RaftRecoveryOptions
                {
                    Directory = directory,
                    DataKey = dataKey,
                    OlderDataKeys = dataKeys.Older,
                    GroupId = DurableStore.GroupId,
                    Member = new RaftMember(member, address),
                    Rewriters = CreateRewriters(),
                },
                given => EvictedMembersFile.Add(state, given.GivenUp.Select(static m => m.Id)),
                ct);
        }
        catch (Exception e) when (e is RaftLogException or InvalidOperationException or InvalidDataException or IOException)
        {
            throw new NodeStartException(
                $"{Flag}: {e.Message}; try another manager's state directory, or restore a backup with --restore FILE", e);
        }
        if (found.GivenUp.Count == 0)
        {
            if (found.ChangedGroupIds.Count == 0)
            {
                LogAlone(logger);
            }
            else
            {
                LogCompleted(logger);
            }
            return;
        }
        foreach (RaftMember lost in found.GivenUp)
        {
            LogEvicted(logger, lost.Id, lost.Address);
        }
        LogForced(logger, found.LastIndex, found.CommitIndex, found.UncertainEntries);
    }

    /// <summary>
    /// Removes the evicted managers' nodes from the store. Call it when this manager becomes the leader, before its loops start.
    /// </summary>
    public async Task CompleteAsync(DurableStore store, string nodeId, CancellationToken ct)
    {
        if (EvictedMembersFile.Read(state) is not { } givenUp)
        {
            return;
        }
        IReadOnlyList<Docker.Swarmkit.V1.Node> lost =
            await LostManagers.DropAsync(store.Store, store.Members.View, nodeId, givenUp, time, ct);
        foreach (Docker.Swarmkit.V1.Node node in lost)
        {
            LogDropped(logger, node.Id, node.Description?.Hostname ?? "");
        }
        EvictedMembersFile.Remove(state);
    }

    // Clients and brokers may have seen entries that this manager lacks, so these services continue as after a restore.
    private Dictionary<ulong, IStateMachine> CreateRewriters()
    {
        var streams = new ForcedStreams(time.GetUtcNow());
        return new()
        {
            [CoordinationService.GroupId] = new ForcedCoordination(time.GetUtcNow()),
            [StreamsService.MetadataGroupId] = streams.Metadata,
            [StreamsService.CoordinatorGroupId] = streams.Coordinator,
        };
    }

    [LoggerMessage(
        EventId = 2301,
        Level = LogLevel.Warning,
        Message = "--force-new-cluster: this manager was already the only one; nothing changed. Remove the flag before the next start")]
    private static partial void LogAlone(ILogger logger);

    [LoggerMessage(
        EventId = 2305,
        Level = LogLevel.Warning,
        Message = "--force-new-cluster: this manager was already the only one, and is now the only voter in all Raft groups. Remove the "
            + "flag before the next start")]
    private static partial void LogCompleted(ILogger logger);

    [LoggerMessage(
        EventId = 2302,
        Level = LogLevel.Warning,
        Message = "Manager {Member:x} at {Address} is evicted. Never start it with its old state directory: this cluster would reject it, "
            + "and it could form a second cluster with the same ID together with other evicted managers. Empty its state "
            + "directory before it rejoins. If it was a broker, first move streams out of there, to pass it as --streams-dir")]
    private static partial void LogEvicted(ILogger logger, ulong member, string address);

    [LoggerMessage(
        EventId = 2303,
        Level = LogLevel.Warning,
        Message = "This manager continues alone with {LastIndex} log entries. {CommitIndex} are known to be committed; the {Uncertain} "
            + "after them are kept, whether acknowledged or not. Entries that only the evicted managers had are lost. Remove "
            + "--force-new-cluster before the next start")]
    private static partial void LogForced(ILogger logger, ulong lastIndex, ulong commitIndex, ulong uncertain);

    [LoggerMessage(
        EventId = 2304,
        Level = LogLevel.Warning,
        Message = "Removed node {NodeId} ({Hostname}), an evicted manager, from the cluster; its certificate is no longer accepted")]
    private static partial void LogDropped(ILogger logger, string nodeId, string hostname);
}
