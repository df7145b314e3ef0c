using Skep.Coordination.Migration.Files;
using Skep.Jute;

namespace Skep.Coordination.Migration;

/// <summary>A znode to create.</summary>
/// <param name="Node">The znode as ZooKeeper stored it.</param>
/// <param name="Children">How many of its children will be created.</param>
/// <param name="Counter">
/// The value for its counter of sequential names; 0 if creating the children leads to the right value, or if the value does not matter.
/// </param>
/// <param name="HasSequence">
/// Whether the name of a child ends in a sequence number. If the counter were lower, the server would generate that name again, and the
/// creation would fail.
/// </param>
/// <param name="NeedsKey">
/// Whether the ACL forbids this session to create the children. The znode then gets its final ACL after them.
/// </param>
public sealed record PlannedNode(string Path, StoredNode Node, int Children, int Counter, bool HasSequence, bool NeedsKey);

/// <summary>Decides which znodes of a stored tree to create, and where; parents come first. Pure.</summary>
public sealed class ImportPlan
{
    // If a server cannot set a counter, the import raises it by creating and deleting a child, two operations per step. More steps than
    // this would take longer than the rest of the import.
    private const int MaxCounterSteps = 1_000_000;
    private const int SequenceDigits = 10;
    private const int Create = 4;
    private const int Delete = 8;
    private const int Admin = 16;

    private ImportPlan(string into) => Into = into;

    public string Into { get; }

    public List<PlannedNode> Nodes { get; } = [];

    public long DataBytes { get; private set; }

    public int Ephemerals { get; private set; }

    public int Sessions { get; private set; }

    /// <summary>Whether the files have znodes below /skep, which Skep reserves for itself.</summary>
    public bool IsSkepLeftOut { get; private set; }

    /// <summary>
    /// Znodes whose counter is too high to be raised by creating children: only a server that can set counters can import them.
    /// </summary>
    public HashSet<string> HighCounters { get; } = [];

    /// <param name="into">The znode that receives the tree's root.</param>
    public static ImportPlan Of(StoredTree tree, string into)
    {
        var plan = new ImportPlan(into) { Sessions = tree.Sessions.Count };
        var kept = new List<(string Path, StoredNode Node)>();
        var children = new Dictionary<string, Below>();
        foreach ((string path, StoredNode node) in tree.Nodes.OrderBy(static n => n.Key, StringComparer.Ordinal))
        {
            if (ReservedZnodes.Holds(path))
            {
                plan.IsSkepLeftOut |= path.StartsWith("/skep/", StringComparison.Ordinal);
                continue;
            }
            if (node.Kind == NodeKind.Ephemeral)
            {
                plan.Ephemerals++;
                continue;
            }
            kept.Add((path, node));
            if (path != "/")
            {
                Below above = children.GetValueOrDefault(StoredTree.ParentOf(path));
                children[StoredTree.ParentOf(path)] = new Below(above.Count + 1, above.HasSequence || EndsInNumber(path));
            }
        }
        int budget = MaxCounterSteps;
        foreach ((string path, StoredNode node) in kept)
        {
            Below below = children.GetValueOrDefault(path);
            // An empty queue keeps its counter, too, if anyone may set it: numbers of locks and jobs must not start again at 0.
            bool isCounted = node.Creations > below.Count && (below.HasSequence || AnyoneMay(node.Acl, Admin));
            int steps = isCounted && below.HasSequence ? node.Creations - below.Count : 0;
            if (steps > budget)
            {
                plan.HighCounters.Add(Join(into, path));
                steps = 0;
            }
            budget -= steps;
            plan.DataBytes += node.Data?.Length ?? 0;
            bool isClosed = !AnyoneMay(node.Acl, below.HasSequence && isCounted ? Create | Delete | Admin : Create);
            plan.Nodes.Add(
                new PlannedNode(
                    Join(into, path), node, below.Count, isCounted ? node.Creations : 0, below.HasSequence, below.Count > 0 && isClosed));
        }
        return plan;
    }

    private static string Join(string into, string path) => into == "/" ? path : path == "/" ? into : into + path;

    private static bool EndsInNumber(string path) =>
        path.Length - path.LastIndexOf('/') > SequenceDigits
            && !path.AsSpan(path.Length - SequenceDigits).ContainsAnyExceptInRange('0', '9');

    private static bool AnyoneMay(IReadOnlyList<Acl> acl, int permissions) =>
        acl.Any(a => a.Id is { Scheme: "world", Name: "anyone" } && (a.Perms & permissions) == permissions);

    private readonly record struct Below(int Count, bool HasSequence);
}
