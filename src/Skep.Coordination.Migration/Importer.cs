using System.Security.Cryptography;
using System.Text;
using Skep.Coordination.Client;
using Skep.Coordination.Migration.Files;
using Skep.Jute;

namespace Skep.Coordination.Migration;

/// <summary>
/// Creates the planned znodes through ZooKeeper's protocol. If the ACL of a znode forbids this session to create its children, the ACL gets
/// an additional entry for a password that only this import knows, until the children exist. The other entries apply all the time.
/// </summary>
public sealed class Importer(CoordinationClient client, ImportPlan plan, Action<int> progress)
{
    // Servers accept 1 MiB in a request; a batch that would exceed this is sent first.
    private const int BatchBytes = 400 * 1024;
    private const int BatchOperations = 500;
    private const int MaxBatchesInFlight = 8;
    private const int MaxRequestsInFlight = 512;

    // A name that clients are unlikely to use, for the child that raises a counter.
    private const string Placeholder = ".swarmctl-import";

    private readonly RequestWindow _batches = new(MaxBatchesInFlight);
    private readonly string _keyName = $"swarmctl-import-{Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(4))}";
    private Transaction _batch = new();
    private int _batchOperations;
    private int _batchBytes;
    private int _batchNodes;
    private int _done;

    /// <summary>How many znodes have been created or replaced so far.</summary>
    public int Done => _done;

    /// <summary>Finds out which of the planned znodes exist already.</summary>
    public async Task<Dictionary<string, Stat>> FindExistingAsync(CancellationToken ct)
    {
        var there = new Dictionary<string, Stat>();
        var window = new RequestWindow(MaxRequestsInFlight);

        // Level by level: if a znode does not exist, neither do its descendants.
        foreach (IGrouping<int, PlannedNode> level in plan.Nodes.GroupBy(static n => n.Path == "/" ? 0 : n.Path.Count(static c => c == '/'))
            .OrderBy(static g => g.Key))
        {
            foreach (PlannedNode node in level.Where(n => n.Path == plan.Into || there.ContainsKey(StoredTree.ParentOf(n.Path))).ToList())
            {
                await window.AddAsync(QueryAsync(node.Path));
            }
            await window.EndAsync();
        }
        return there;

        async Task QueryAsync(string path)
        {
            if (await client.ExistsAsync(path, ct) is { } stat)
            {
                lock (there)
                {
                    there[path] = stat;
                }
            }
        }
    }

    /// <param name="existing">The result of <see cref="FindExistingAsync"/>; the data and ACL of these znodes are replaced.</param>
    /// <param name="setInto">Whether to replace them for the znode that receives the tree's root, too.</param>
    /// <param name="setsCounters">
    /// Whether the servers can set counters of sequential names; otherwise creating children raises them.
    /// </param>
    /// <exception cref="CoordinationException">A znode could not be created; <see cref="Done"/> says how many were.</exception>
    public async Task RunAsync(Dictionary<string, Stat> existing, bool setInto, bool setsCounters, CancellationToken ct)
    {
        bool NeedsKey(PlannedNode n) => n.NeedsKey && !existing.ContainsKey(n.Path);
        Acl[] key = plan.Nodes.Any(NeedsKey) ? [await MakeKeyAsync(ct)] : [];
        var existingChildren = existing.Keys.Where(p => p != plan.Into).CountBy(StoredTree.ParentOf).ToDictionary();
        foreach (PlannedNode node in plan.Nodes)
        {
            int bytes = 128 + (2 * node.Path.Length) + (node.Node.Data?.Length ?? 0) + ((node.Node.Acl.Count + 1) * 64);
            if (_batchOperations >= BatchOperations || _batchBytes + bytes > BatchBytes)
            {
                await SendAsync(ct);
            }
            _batchBytes += bytes;
            _batchNodes++;
            if (!existing.TryGetValue(node.Path, out Stat there))
            {
                Create(node, key);
                _batchOperations++;
            }
            else if (setInto || node.Path != plan.Into)
            {
                _batch.SetData(node.Path, node.Node.Data.GetValueOrDefault());
                _batchOperations++;
            }
            if (!setsCounters && node.HasSequence && !plan.HighCounters.Contains(node.Path))
            {
                await StepAsync(
                    node, node.Counter - Sequences.Next(there) - (node.Children - existingChildren.GetValueOrDefault(node.Path)), ct);
            }
        }
        await SendAsync(ct);
        await _batches.EndAsync();

        // If a znode existed before, other clients use its counter. It is changed only if names would repeat.
        var counters = new RequestWindow(MaxRequestsInFlight);
        foreach (PlannedNode node in plan.Nodes.Where(
            n => setsCounters && n.Counter > 0 && (n.HasSequence || !existing.ContainsKey(n.Path))))
        {
            await counters.AddAsync(Sequences.SetAsync(client, node.Path, node.Counter, ct));
        }
        await counters.EndAsync();

        // The ACLs come last, because they may take away the permission for the steps above.
        var acls = new RequestWindow(MaxRequestsInFlight);
        foreach (PlannedNode node in plan.Nodes.Where(
            n => NeedsKey(n) || (existing.ContainsKey(n.Path) && (setInto || n.Path != plan.Into))))
        {
            await acls.AddAsync(client.SetAclAsync(node.Path, node.Node.Acl, ct: ct));
        }
        await acls.EndAsync();
    }

    // On servers other than Skep's, only a creation raises the counter, so a child is created and deleted once for each step.
    private async Task StepAsync(PlannedNode node, int steps, CancellationToken ct)
    {
        string placeholder = TreeWalk.Child(node.Path, Placeholder);
        for (; steps > 0; steps--)
        {
            if (_batchOperations >= BatchOperations)
            {
                await SendAsync(ct);
            }
            _batch.Create(placeholder).Delete(placeholder);
            _batchOperations += 2;
        }
    }

    private void Create(PlannedNode planned, IReadOnlyList<Acl> key)
    {
        StoredNode node = planned.Node;
        (CreateMode mode, TimeSpan? ttl) = node.Kind switch
        {
            NodeKind.Container => (CreateMode.Container, default(TimeSpan?)),
            NodeKind.Ttl => (CreateMode.PersistentWithTtl, TimeSpan.FromMilliseconds(node.TtlMs)),
            _ => (CreateMode.Persistent, null),
        };
        _batch.Create(planned.Path, node.Data, mode, planned.NeedsKey ? [.. node.Acl, .. key] : node.Acl, ttl);
    }

    private async Task SendAsync(CancellationToken ct)
    {
        (Transaction full, int nodes, bool isEmpty) = (_batch, _batchNodes, _batchOperations == 0);
        (_batch, _batchOperations, _batchBytes, _batchNodes) = (new Transaction(), 0, 0, 0);
        if (!isEmpty)
        {
            await _batches.AddAsync(DoAsync());
        }

        async Task DoAsync()
        {
            await client.MultiAsync(full, ct);
            progress(Interlocked.Add(ref _done, nodes));
        }
    }

    private async Task<Acl> MakeKeyAsync(CancellationToken ct)
    {
        string password = Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(16));
        try
        {
            await client.AddAuthAsync(AuthInfo.Digest(_keyName, password), ct);
        }
        catch (CoordinationException e) when (e.ErrorCode == ErrorCode.AuthFailed)
        {
            throw new MigrationException(
                "some znodes have an ACL that forbids creating children. The import needs a temporary password for them, and the "
                + "server accepts no password on this connection: connect over TLS, or from the server's machine");
        }

        // ZooKeeper's digests use SHA-1, which cannot be changed here.
#pragma warning disable CA5350
        byte[] hash = SHA1.HashData(Encoding.UTF8.GetBytes($"{_keyName}:{password}"));
#pragma warning restore CA5350
        return new Acl((int)Permissions.All, new AclId("digest", $"{_keyName}:{Convert.ToBase64String(hash)}"));
    }
}
