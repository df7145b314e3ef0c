using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Skep.Api;
using Skep.Manager.Problems;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager;

/// <summary>The machines that were refused because they have another node's identity. Pure.</summary>
internal static class ClonedNodes
{
    public const string Advice =
        "The refused swarmd has stopped, with its tasks. Find out which machine has the data that you need. If it is the refused "
        + "one, stop the other, and follow its log. Otherwise delete its state directory and its volumes, and join it again";

    private const int MaxEarlierBoots = 8;

    // A clone stops at its first refusal, so nothing tells the managers that it is gone.
    private static readonly TimeSpan ShownFor = TimeSpan.FromHours(1);

    private static StoredKind<StoredClone> Kind { get; } = new("skep.cloned-node.v1", StoredClone.Parser);

    private static StoredKind<StoredEarlierBoot> EarlierBoots { get; } = new("skep.earlier-boot.v1", StoredEarlierBoot.Parser);

    /// <summary>
    /// Whether a node registers from a boot that its present one has succeeded. No machine returns to an earlier boot, so
    /// this one is the original, and was only cut off when a copy took its place.
    /// </summary>
    public static bool IsOriginal(IStoreView view, string nodeId, NodeDescription? offered) =>
        SkepMark.BootOf(offered) is { } boot && EarlierBoots.Find(view, nodeId)?.BootIds.Contains(boot) == true;

    /// <summary>Call it before a registration replaces the node's description.</summary>
    public static void NoteBoot(WriteTransaction tx, string nodeId, NodeDescription? offered)
    {
        Node? node = tx.Get<Node>(nodeId);
        if (IsOriginal(tx, nodeId, offered))
        {
            Forget(tx, nodeId);
        }
        else if (IsOtherBoot(node, offered))
        {
            IEnumerable<string> earlier = EarlierBoots.Find(tx, nodeId)?.BootIds ?? [];
            string last = SkepMark.BootOf(node!.Description)!;
            EarlierBoots.Put(tx, nodeId, new() { BootIds = { earlier.Append(last).TakeLast(MaxEarlierBoots) } });
        }
    }

    public static void Forget(WriteTransaction tx, string nodeId) => EarlierBoots.Remove(tx, nodeId);

    /// <summary>Whether a node registers from another boot of a machine than before. Earlier releases do not say.</summary>
    public static bool IsOtherBoot(Node? node, NodeDescription? offered) =>
        SkepMark.BootOf(node?.Description) is { } known && SkepMark.BootOf(offered) is { } boot && boot != known;

    public static StoredClone Describe(Node node, NodeDescription clone, string? address, DateTimeOffset now) => new()
    {
        NodeId = node.Id,
        NodeName = NodeNames.Of(node),
        Address = node.Status?.Addr ?? "",
        CloneName = UserText.Short(clone.Hostname),
        CloneAddress = address ?? "",
        RefusedAt = now.ToTimestamp(),
    };

    public static void Put(WriteTransaction tx, StoredClone clone)
    {
        Kind.RemoveWhere(tx, max: 1, old => !IsRecent(old, clone.RefusedAt.ToDateTimeOffset()));
        Kind.Put(tx, clone.NodeId, clone);
    }

    public static List<StoredClone> Recent(IStoreLists view, DateTimeOffset now) =>
        [.. Kind.All(view).Select(static stored => stored.Value).Where(clone => IsRecent(clone, now)).OrderBy(static c => c.RefusedAt)];

    public static IEnumerable<Problem> FindProblems(IStoreLists view, DateTimeOffset now) =>
        from clone in Recent(view, now)
        let text = new ProblemText(clone.NodeName, $"The {SummaryOf(clone)}", Advice, $"nodes/{clone.NodeId}")
        {
            Detail = $"{SummaryOf(clone)}. {Advice}",
        }
        select new Problem(ProblemKinds.Clone, clone.NodeId, ProblemSeverity.Warning, TimeSpan.Zero, () => text);

    public static string SummaryOf(StoredClone clone) =>
        $"machine {clone.CloneName} at {clone.CloneAddress} has the identity of node {clone.NodeName}, which is running at "
        + $"{clone.Address}, and was refused as a clone";

    private static bool IsRecent(StoredClone clone, DateTimeOffset now) => (now - clone.RefusedAt.ToDateTimeOffset()).Duration() < ShownFor;
}
