using Docker.Swarmkit.V1;
using Microsoft.Extensions.Logging;
using Skep.Identity;
using Skep.Identity.Files;
using Skep.Identity.Keys;
using Skep.Identity.Tls;
using Skep.Manager.Certificates;
using Skep.Node.Services;
using Skep.Node.StateFiles;
using Skep.Raft;
using Skep.Store.Durability;
using Skep.Store.Groups;
using Skep.Store.Members;
using RaftMember = Skep.Raft.RaftMember;

namespace Skep.Node.Managers;

/// <summary>A manager's log, with the managers' group and the services' groups in it.</summary>
internal sealed partial class ManagerLog : IAsyncDisposable
{
    private static readonly TimeSpan RoomPause = TimeSpan.FromSeconds(1);

    private ManagerLog(RaftHost host, DurableStore store, TimeProvider time) =>
        (Host, Store, Groups) = (host, store, new(host, store, time));

    /// <summary>The log, and the streams to the other managers.</summary>
    public RaftHost Host { get; }

    /// <summary>The managers' group.</summary>
    public DurableStore Store { get; }

    /// <summary>The services' groups.</summary>
    public ServiceGroups Groups { get; }

    /// <summary>
    /// Opens the log and all groups. Waits where the disk is full, since whatever restarts the process would only find the same.
    /// </summary>
    /// <exception cref="NodeStartException">The log cannot be opened, for a reason that the user can mend.</exception>
    public static async Task<(ManagerLog Log, ManagerServices Services)> OpenAsync(
        NodeContext node, string address, MemberAddressFile addresses, CancellationToken ct)
    {
        (NodeOptions options, StateDirectory state, NodeKeyFile keys, NodeIdentitySource identity, TimeProvider time, ILoggerFactory logs) =
            node;
        DataKeys dataKeys = keys.Read().DataKeys;
        if (dataKeys.Current is null)
        {
            dataKeys = DataKeys.Generate();
            keys.WriteDataKeys(dataKeys);
        }
        (ulong member, bool founds) = TakePart(options, state, identity.Current.NodeId);
        var raft = new RaftHostOptions
        {
            Directory = MemberFile.LogDirectoryIn(state),
            DataKey = dataKeys.Writing,
            OlderDataKeys = dataKeys.Older,
            Member = new RaftMember(member, address),
            Dial = (other, token) => DialAsync(identity, member, other.Id, other.Address, token),
            Addresses = new() { Hints = options.JoinAddress is { } hint ? [hint] : [], Seen = addresses.Load(), OnSeen = addresses.Save },
            LoggerFactory = logs,
            Time = time,
        };
        try
        {
            for (bool said = false; ; said = true)
            {
                try
                {
                    return await OpenAsync(node, raft, founds, ct);
                }
                catch (LogFullException e)
                {
                    if (!said)
                    {
                        LogNoRoom(logs.CreateLogger<ManagerLog>(), options.StateDirectory, e.InnerException?.Message ?? e.Message);
                    }
                }
                await Task.Delay(RoomPause, time, ct);
            }
        }
        catch (Exception e) when (e is RaftLogException or InvalidOperationException)
        {
            throw new NodeStartException($"the log in {options.StateDirectory} cannot be opened: {e.Message}", e);
        }
    }

    /// <summary>Opens a stream to another manager, which proves that it is the member.</summary>
    /// <exception cref="OtherMemberException">Another node answers there.</exception>
    public static async Task<Stream> DialAsync(
        NodeIdentitySource identity, ulong self, ulong member, string address, CancellationToken ct)
    {
        (Stream stream, string nodeId) = await ConsensusStream.DialAsync(identity, self, address, ct);
        if (MemberIds.IsOf(member, nodeId))
        {
            return stream;
        }
        await stream.DisposeAsync();
        throw new OtherMemberException($"node {nodeId} answers there, and not the manager {member:x}");
    }

    /// <summary>
    /// The newest cluster object on this manager's disk, whether or not it is known to be committed. After a start, the store may be empty
    /// until a leader is elected, and an election needs valid certificates.
    /// </summary>
    public Cluster? FindStoredCluster() => Host.ReadStoredCommands(DurableStore.GroupId, Store.Store.Version)
        .SelectMany(static command => InternalRaftRequest.Parser.ParseFrom(command.Span).Action)
        .LastOrDefault(static action => action.Cluster?.Spec?.Annotations?.Name == ClusterObject.Name)?.Cluster
        ?? Store.Store.Read(ClusterObject.Find);

    /// <summary>Finishes what was proposed and closes all groups and the log. The objects can still be read.</summary>
    public ValueTask DisposeAsync() => Host.DisposeAsync();

    private static async Task<(ManagerLog Log, ManagerServices Services)> OpenAsync(
        NodeContext node, RaftHostOptions raft, bool founds, CancellationToken ct)
    {
        RaftHost host = await RaftHost.OpenAsync(raft, ct);
        try
        {
            var how = new DurableStoreOptions { Founds = founds, Time = node.Time };
            var log = new ManagerLog(host, await DurableStore.OpenAsync(host, how, ct), node.Time);
            var context = new ServiceContext(node.Options, node.Identity, log.Store, node.Time, node.Logs);
            IReadOnlyList<IManagerService> services = NodeServices.CreateOnManager(context);
            return (log, await ManagerServices.OpenAsync(context, log.Groups, services, ct));
        }
        catch
        {
            await host.DisposeAsync();
            throw;
        }
    }

    // A founder still has the root's key. A log without the member file is of the first builds, which had no such file, and then this node
    // is the founder. A member file without a log says nothing, since a node that has lost its log comes back as another member.
    private static (ulong Member, bool Founds) TakePart(NodeOptions options, StateDirectory state, string nodeId)
    {
        bool hasLog = RaftRecovery.HasLog(MemberFile.LogDirectoryIn(state));
        ulong? known = MemberFile.Read(state, nodeId);
        if (hasLog && known is { } member)
        {
            return (member, member == MemberIds.OfFounder(nodeId));
        }
        bool founds = hasLog || ClusterBootstrap.IsUnderWay(state);
        if (!founds && known is not null && options.JoinAddress is null && KnownManagers.Load(state).All(m => m.NodeId == nodeId))
        {
            throw new NodeStartException(
                $"the log in {MemberFile.LogDirectoryIn(state)} is gone, and no other manager is known that has a "
                + "copy: restore a backup into "
                + "an empty directory with --restore FILE");
        }
        ulong begun = founds ? MemberIds.OfFounder(nodeId) : MemberIds.OfJoiner(nodeId, Random.Shared);
        MemberFile.Write(state, begun);
        return (begun, founds);
    }

    [LoggerMessage(
        EventId = 2223,
        Level = LogLevel.Error,
        Message = "The disk of {Directory} is full, and a manager's log needs room to be opened; this manager waits until "
            + "there is some: {Reason}")]
    private static partial void LogNoRoom(ILogger logger, string directory, string reason);
}
