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
using Skep.Store.Format;
using Skep.Store.Groups;
using Skep.Store.Members;
using RaftMember = Skep.Raft.RaftMember;

namespace Skep.Node.Managers;

/// <summary>A manager's log, with the managers' group and the services' groups in it.</summary>
internal sealed partial class ManagerLog : IAsyncDisposable
{
    private static readonly TimeSpan DiskFullDelay = TimeSpan.FromSeconds(1);

    private ManagerLog(RaftHost host, DurableStore store, TimeProvider time) =>
        (Host, Store, Groups) = (host, store, new(host, store, time));

    /// <summary>The log, and the streams to the other managers.</summary>
    public RaftHost Host { get; }

    /// <summary>The managers' group.</summary>
    public DurableStore Store { get; }

    public ServiceGroups Groups { get; }

    /// <summary>Opens the log and all groups. Waits if the disk is full, because a restart would not help.</summary>
    /// <exception cref="NodeStartException">The log cannot be opened, for a reason that the user can fix.</exception>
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
        (ulong member, bool bootstraps) = ChooseMemberId(options, state, identity.Current.NodeId);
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
            for (bool logged = false; ; logged = true)
            {
                try
                {
                    return await OpenAsync(node, raft, bootstraps, ct);
                }
                catch (LogFullException e)
                {
                    if (!logged)
                    {
                        LogDiskFull(logs.CreateLogger<ManagerLog>(), options.StateDirectory, e.InnerException?.Message ?? e.Message);
                    }
                }
                await Task.Delay(DiskFullDelay, time, ct);
            }
        }
        catch (Exception e) when (e is RaftLogException or InvalidOperationException)
        {
            throw new NodeStartException($"cannot open the Raft log in {options.StateDirectory}: {e.Message}", e);
        }
    }

    /// <summary>Opens a stream to another manager, and verifies that it is the expected member.</summary>
    /// <exception cref="OtherMemberException">Another node responds at the address.</exception>
    public static async Task<Stream> DialAsync(
        NodeIdentitySource identity, ulong self, ulong member, string address, CancellationToken ct)
    {
        (Stream stream, string nodeId) = await ConsensusStream.DialAsync(identity, self, address, ct);
        if (MemberIds.IsOf(member, nodeId))
        {
            return stream;
        }
        await stream.DisposeAsync();
        throw new OtherMemberException($"expected manager {member:x} at this address, but node {nodeId} responded");
    }

    /// <summary>
    /// The newest cluster object on this manager's disk, whether or not it is known to be committed. After a start, the store may be empty
    /// until a leader is elected, and an election needs valid certificates.
    /// </summary>
    public Cluster? FindStoredCluster() => Host.ReadStoredCommands(DurableStore.GroupId, Store.Store.Version)
        .SelectMany(static command => StoreFormat.ClustersIn(command.Span))
        .LastOrDefault(static cluster => cluster.Spec?.Annotations?.Name == ClusterObject.Name)
        ?? Store.Store.Read(ClusterObject.Find);

    /// <summary>Finishes what was proposed and closes all groups and the log. The objects can still be read.</summary>
    public ValueTask DisposeAsync() => Host.DisposeAsync();

    private static async Task<(ManagerLog Log, ManagerServices Services)> OpenAsync(
        NodeContext node, RaftHostOptions raft, bool bootstraps, CancellationToken ct)
    {
        RaftHost host = await RaftHost.OpenAsync(raft, ct);
        try
        {
            var how = new DurableStoreOptions { Founds = bootstraps, Time = node.Time };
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

    // The bootstrap node still has the root key. A log without a member file is from the earliest builds, where only the bootstrap node had
    // a log. A member file without a log is ignored, because a node that lost its log rejoins as a new member.
    private static (ulong Member, bool Bootstraps) ChooseMemberId(NodeOptions options, StateDirectory state, string nodeId)
    {
        bool hasLog = RaftRecovery.HasLog(MemberFile.LogDirectoryIn(state));
        ulong? known = MemberFile.Read(state, nodeId);
        if (hasLog && known is { } member)
        {
            return (member, member == MemberIds.OfBootstrapper(nodeId));
        }
        bool bootstraps = hasLog || ClusterBootstrap.IsUnderWay(state);
        if (!bootstraps && known is not null && options.JoinAddress is null && KnownManagers.Load(state).All(m => m.NodeId == nodeId))
        {
            throw new NodeStartException(
                $"the Raft log in {MemberFile.LogDirectoryIn(state)} is missing, and no other manager is known: restore a backup into "
                + "an empty directory with --restore FILE");
        }
        ulong created = bootstraps ? MemberIds.OfBootstrapper(nodeId) : MemberIds.OfJoiner(nodeId, Random.Shared);
        MemberFile.Write(state, created);
        return (created, bootstraps);
    }

    [LoggerMessage(
        EventId = 2223,
        Level = LogLevel.Error,
        Message = "Cannot open the Raft log: the disk of {Directory} is full. Waiting for free space: {Reason}")]
    private static partial void LogDiskFull(ILogger logger, string directory, string reason);
}
