using Docker.Swarmkit.V1;
using Google.Protobuf;
using Microsoft.Extensions.Logging;
using Skep.Identity.Certificates;
using Skep.Manager.Loops;
using Skep.Store;
using State = Docker.Swarmkit.V1.IssuanceStatus.Types.State;

namespace Skep.Manager.Certificates;

/// <summary>
/// Signs certificate requests. Each accepted node in PENDING, and each node in RENEW, gets a certificate for the role in its request and
/// becomes ISSUED, or FAILED with the reason.
/// </summary>
public sealed class CertificateSigner : ManagerLoop
{
    /// <summary>The maximum number of concurrent waiters.</summary>
    internal const int MaxWaiters = 5_000;

    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(10);
    private readonly ClusterStore _store;
    private (RootCA Source, RootCa Root)? _root;

    public CertificateSigner(ClusterStore store, TimeProvider time, ILogger<CertificateSigner> logger)
        : base(time, logger) => _store = store;

    internal CertificateWaiters Waiters { get; } = new(MaxWaiters);

    protected override async Task RunAsync(CancellationToken ct)
    {
        (HashSet<string>? wanted, StoreSubscription subscription) = _store.ReadAndSubscribe(
            view => view.List<Node>().Where(CertificateStates.IsWanted).Select(n => n.Id).ToHashSet(StringComparer.Ordinal));
        subscription.Filter = static change => change.Object is Node;
        using (subscription)
        {
            // Certificates may have been signed while this loop was not running.
            Waiters.SignalAll();
            while (true)
            {
                if (await SignAsync(wanted, ct))
                {
                    wanted.Clear();
                    await GatherAsync(subscription, wanted, Timeout.InfiniteTimeSpan, ct);
                }
                else
                {
                    DateTimeOffset end = Time.GetUtcNow() + RetryInterval;
                    while (end - Time.GetUtcNow() is { Ticks: > 0 } left)
                    {
                        await GatherAsync(subscription, wanted, left, ct);
                    }
                }
            }
        }
    }

    private async Task GatherAsync(StoreSubscription subscription, HashSet<string> wanted, TimeSpan timeout, CancellationToken ct)
    {
        try
        {
            if (!await subscription.Commits.WaitToReadAsync(ct).AsTask().WaitAsync(timeout, Time, ct))
            {
                throw new StoreLaggedException();
            }
        }
        catch (TimeoutException)
        {
            return;
        }

        while (subscription.Commits.TryRead(out StoreCommit? commit))
        {
            foreach (StoreChange change in commit.Changes)
            {
                if (change.Object is Node node)
                {
                    Note(change.Kind, node, wanted);
                }
            }
        }
    }

    private void Note(StoreChangeKind kind, Node node, HashSet<string> wanted)
    {
        if (kind == StoreChangeKind.Remove)
        {
            wanted.Remove(node.Id);
            Waiters.Signal(node.Id);
        }
        else if (CertificateStates.IsWanted(node))
        {
            wanted.Add(node.Id);
        }
        else if (CertificateStates.IsFinal(node))
        {
            Waiters.Signal(node.Id);
        }
    }

    /// <summary>False if nothing could be signed and a retry may help.</summary>
    private async Task<bool> SignAsync(HashSet<string> wanted, CancellationToken ct)
    {
        if (wanted.Count == 0)
        {
            return true;
        }

        (Cluster? cluster, List<Node>? nodes) = _store.Read(view => (
            ClusterObject.Find(view),
            wanted.Select(view.Get<Node>).OfType<Node>().Where(CertificateStates.IsWanted).ToList()));
        if (nodes.Count == 0)
        {
            return true;
        }

        if (Root(cluster, out string reason) is not { } root)
        {
            CertificateLog.NoSigner(Logger, nodes.Count, reason);
            return false;
        }

        TimeSpan expiry = ClusterObject.CertificateExpiry(cluster!);
        var signed = nodes.Select(node => (Node: node, Result: Sign(root, node, cluster!.Id, expiry))).ToList();
        await _store.BatchAsync(signed, static (tx, item) => Apply(tx, item.Node, item.Result), ct);
        foreach ((Node? node, Certificate? result) in signed)
        {
            Report(node.Id, result);
        }

        return true;
    }

    private Certificate Sign(RootCa root, Node node, string clusterId, TimeSpan expiry)
    {
        Certificate result = node.Certificate.Clone();
        try
        {
            byte[] pem = root.Sign(result.Csr.Span, node.Id, result.Role, clusterId, expiry, Time.GetUtcNow());
            result.Certificate_ = ByteString.CopyFrom(pem);
            result.Status = new IssuanceStatus { State = State.Issued };
        }
        catch (CertificateException e)
        {
            result.Status = new IssuanceStatus { State = State.Failed, Err = e.Message };
        }

        return result;
    }

    // A node that has sent a newer request must not get a certificate for the old one.
    private static void Apply(WriteTransaction tx, Node requested, Certificate result)
    {
        if (tx.Get<Node>(requested.Id) is { } node && requested.Certificate.Equals(node.Certificate))
        {
            Node updated = node.Clone();
            updated.Certificate = result;
            tx.Update(updated);
        }
    }

    private void Report(string nodeId, Certificate result)
    {
        if (result.Status.State == State.Failed)
        {
            CertificateLog.NotSigned(Logger, nodeId, result.Status.Err);
        }
        else
        {
            CertificateLog.Issued(Logger, nodeId, RoleNames.Of(result.Role));
        }
    }

    private RootCa? Root(Cluster? cluster, out string reason)
    {
        reason = "the cluster is not initialized yet";
        if (cluster?.RootCa is not { } source)
        {
            return null;
        }

        try
        {
            if (_root is not { } known || !known.Source.Equals(source))
            {
                _root = (source, ClusterObject.SigningRoot(source));
            }
        }
        catch (CertificateException e)
        {
            reason = e.Message;
            return null;
        }

        reason = "it has no key";
        return _root.Value.Root.CanSign ? _root.Value.Root : null;
    }
}
