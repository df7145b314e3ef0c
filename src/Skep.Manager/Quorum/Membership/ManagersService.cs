using System.Globalization;
using Docker.Swarmkit.V1;
using Google.Protobuf;
using Grpc.Core;
using Skep.Api;
using Skep.Api.Backups;
using Skep.Identity.Authorization;
using Skep.Identity.Certificates;
using Skep.Manager.Backups;
using Skep.Manager.Certificates;
using Skep.Manager.Dispatch;
using Skep.Store;
using Skep.Store.Format;
using Skep.Store.Members;
using Skep.V1;

namespace Skep.Manager.Membership;

/// <summary>Reports the managers' status and takes backups.</summary>
/// <param name="awaited">The nodes that should be managers and are not yet.</param>
/// <param name="ownNodeId">The responding manager.</param>
public sealed class ManagersService(
    ClusterStore store, IManagerMembers members, AwaitedManagers awaited, string ownNodeId, TimeProvider time) : Managers.ManagersBase
{
    private readonly ClusterBackup _backup = new(store, ownNodeId, time);
    private int _backups;

    /// <summary>Produces the services' part of a backup.</summary>
    public Func<CancellationToken, Task<ServicesBackup>> ServicesBackup
    {
        set => _backup.Services = value;
    }

    /// <summary>Returns another manager's statement that this one was removed from the cluster, or null.</summary>
    public Func<string?> Removal { private get; set; } = static () => null;

    /// <summary>Knows the unresponsive nodes.</summary>
    public NodeDispatcher? Dispatcher { private get; init; }

    public override Task<MarkSilentNodesDownResponse> MarkSilentNodesDown(MarkSilentNodesDownRequest request, ServerCallContext context) =>
        Task.FromResult(new MarkSilentNodesDownResponse { Nodes = (uint)(Dispatcher?.ReleaseHeld() ?? 0) });

    public override async Task<FinalizeUpgradeResponse> FinalizeUpgrade(FinalizeUpgradeRequest request, ServerCallContext context)
    {
        try
        {
            await store.UpdateAsync(Upgrade, context.CancellationToken);
            return new() { StoreFormat = (uint)store.Format };
        }
        catch (StoreException e)
        {
            throw new RpcException(new Status(StatusCode.Unavailable, $"{e.Message}; try again"));
        }

        void Upgrade(WriteTransaction tx)
        {
            if (store.Format == StoreFormat.Latest)
            {
                return;
            }
            if (FormatUpgrade.WhyNotYet(tx.List<Node>(), members) is { } reason)
            {
                throw Refusal.Precondition(reason);
            }
            FinalizedRelease.Write(tx);
        }
    }

    public override Task<ManagersStatus> Status(ManagersStatusRequest request, ServerCallContext context) => Task.FromResult(Describe());

    internal ManagersStatus Describe()
    {
        ManagersStatus status = members.Status();
        status.AnsweredBy = ownNodeId;
        status.Silence = Dispatcher?.DescribeSilence();
        List<Node> nodes = store.Read(static view => view.List<Node>().ToList());
        status.StoreFormat = (uint)store.Format;
        status.CanFinalizeUpgrade =
            !status.MayBeStale && store.Format < StoreFormat.Latest && FormatUpgrade.WhyNotYet(nodes, members) is null;
        foreach (ManagerMember member in status.Members)
        {
            Name(member, nodes);
            if (member.Leader)
            {
                status.Leader = member.NodeId.Length > 0 ? member.NodeId : member.RaftId.ToString("x", CultureInfo.InvariantCulture);
            }
        }
        List<ManagerMember> inOrder = [.. status.Members.OrderBy(static m => m.Kind == ManagerMember.Types.Kind.Learner)
            .ThenBy(static m => m.Hostname, StringComparer.Ordinal).ThenBy(static m => m.RaftId)];
        status.Members.Clear();
        status.Members.AddRange(inOrder);

        // Without a leader, the store may be older than the list of members.
        foreach (Node node in (status.MayBeStale ? [] : nodes).OrderBy(static n => n.Description?.Hostname, StringComparer.Ordinal))
        {
            if (awaited.WhyNot(node) is { } why && members.Find(node.Id) is null)
            {
                status.Awaited.Add(new AwaitedManager { NodeId = node.Id, Hostname = node.Description?.Hostname ?? "", Why = why });
            }
        }
        ManagersQuorum.Conclude(status);
        if (!status.HasQuorum && Removal() is { } removal)
        {
            (status.Why, status.Mend) = (removal, RemovedNode.Remedy);
        }
        return status;
    }

    public override Task<CannotManageResponse> CannotManage(CannotManageRequest request, ServerCallContext context)
    {
        awaited.Note(context.Caller().NodeId, request.Why);
        return Task.FromResult(new CannotManageResponse());
    }

    public override async Task Backup(BackupRequest request, IServerStreamWriter<BackupPiece> responseStream, ServerCallContext context)
    {
        Cluster cluster = store.Read(ClusterObject.Find) ?? throw Refusal.Precondition("the cluster is not initialized yet; try again");
        BackupSecret secret = Secret(request, cluster);
        if (Interlocked.CompareExchange(ref _backups, 1, 0) != 0)
        {
            throw new RpcException(new Status(StatusCode.Unavailable, "another backup is in progress; try again when it is done"));
        }
        try
        {
            await _backup.WriteAsync(
                cluster.Id,
                members.Status().Term,
                secret,
                piece => responseStream.WriteAsync(
                    new BackupPiece { Data = UnsafeByteOperations.UnsafeWrap(piece) }, context.CancellationToken),
                context.CancellationToken);
        }
        catch (TimeoutException e)
        {
            throw new RpcException(new Status(StatusCode.Unavailable, $"{e.Message}; check swarmctl cluster status, and try again"));
        }
        finally
        {
            Volatile.Write(ref _backups, 0);
        }
    }

    /// <summary>Writes a backup for a repository.</summary>
    internal Task WriteBackupAsync(BackupSecret secret, Stream file, CancellationToken ct) => _backup.WriteAsync(
        store.Read(ClusterObject.Find)!.Id, members.Status().Term, secret, piece => file.WriteAsync(piece, ct).AsTask(), ct);

    private static BackupSecret Secret(BackupRequest request, Cluster cluster)
    {
        if (request.UnlockKey == request.Passphrase.Length > 0)
        {
            throw Refusal.Invalid("a backup is encrypted with a passphrase or with the cluster's unlock key: specify exactly one");
        }
        if (!request.UnlockKey)
        {
            try
            {
                return BackupSecret.Passphrase(request.Passphrase);
            }
            catch (BackupException e)
            {
                throw Refusal.Invalid(e.Message);
            }
        }
        return cluster.Spec?.EncryptionConfig?.AutoLockManagers == true
            && cluster.UnlockKeys.FirstOrDefault(static k => k.Subsystem == RoleNames.Manager) is { } key
            ? BackupSecret.UnlockKey(key.Key.Span)
            : throw Refusal.Precondition(
                "the managers are not locked, so there is no unlock key to encrypt the backup with; specify a passphrase, or enable "
                + "autolock with swarmctl cluster update default --autolock");
    }

    private void Name(ManagerMember member, List<Node> nodes)
    {
        if (nodes.Find(n => MemberIds.IsOf(member.RaftId, n.Id)) is { } node)
        {
            member.NodeId = node.Id;
            member.Hostname = node.Description?.Hostname ?? "";
        }
        else if (MemberIds.IsOf(member.RaftId, ownNodeId))
        {
            member.NodeId = ownNodeId;
        }
    }
}
