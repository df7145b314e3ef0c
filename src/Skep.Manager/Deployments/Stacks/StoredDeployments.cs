using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Skep.Api;
using Skep.Specs.Stacks;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Stacks;

/// <summary>What the store holds for stacks, beside their objects.</summary>
internal static class StoredDeployments
{
    private const int MaxTroubled = 100;

    /// <summary>The latest deployment of each stack, by <see cref="KeyOf"/>.</summary>
    public static StoredKind<StoredDeployment> Kind => SharedKinds.Deployments;

    /// <summary>The specs that steps have yet to apply, by <see cref="SpecKeyOf"/>.</summary>
    public static StoredKind<ServiceSpec> Specs { get; } = new("skep.deployment-spec.v1", ServiceSpec.Parser);

    /// <summary>The objects of deployments that are not committed, by the deployment's ID.</summary>
    public static StoredKind<StoredDraft> Drafts { get; } = new("skep.deployment-draft.v1", StoredDraft.Parser);

    /// <summary>The networks of removed stacks that stopping tasks still use, by the network's ID.</summary>
    public static StoredKind<Empty> LeavingNetworks { get; } = new("skep.leaving-network.v1", Empty.Parser);

    /// <summary>The project directories that each stack has bound, by <see cref="KeyOf"/>. They outlast the stack.</summary>
    public static StoredKind<StoredDirectories> Directories { get; } = new("skep.project-directories.v1", StoredDirectories.Parser);

    public static string KeyOf(string stack) => SharedKinds.KeyOfStack(stack);

    public static string SpecKeyOf(StoredDeployment deployment, int step) => FormattableString.Invariant($"{deployment.Id}.{step}");

    public static IEnumerable<ServiceSpec> PendingSpecs(IStoreLists view) => Specs.All(view).Select(static spec => spec.Value);

    public static StoredDeployment? Find(IStoreView view, string stack) => Kind.Find(view, KeyOf(stack));

    public static void Put(WriteTransaction tx, StoredDeployment deployment) => Kind.Put(tx, KeyOf(deployment.Stack), deployment);

    /// <summary>All objects that can belong to a stack.</summary>
    public static List<IStoreObject> Objects(IStoreLists view) =>
        [.. view.List<Service>(), .. view.List<Network>(), .. view.List<Secret>(), .. view.List<Config>()];

    /// <summary>The objects that keep a stack in existence: all with its label, except leaving networks.</summary>
    public static ILookup<string, IStoreObject> MembersByStack(IStoreLists view)
    {
        HashSet<string> leaving = [.. LeavingNetworks.All(view).Select(static n => n.Key)];
        return Objects(view).Where(stored => !leaving.Contains(stored.Id) && StackOf(stored) is not null)
            .ToLookup(static stored => StackOf(stored)!, StringComparer.Ordinal);
    }

    public static string? StackOf(IStoreObject stored) => Skep.Specs.StackLabels.StackOf(StackObjects.AnnotationsOf(stored));

    /// <summary>The state of each stack's latest deployment, by name.</summary>
    public static List<StackBrief> States(ClusterStore store) =>
    [
        .. Kind.All(store.CaptureLists()).Select(static d => DeploymentText.BriefOf(d.Value))
            .OrderBy(static s => s.Name, StringComparer.Ordinal),
    ];

    /// <summary>The stacks whose deployment has failed or is stuck.</summary>
    public static IEnumerable<StackBrief> Troubled(ClusterStore store) =>
        States(store).Where(static s => s.State is "failed" or "stuck").Take(MaxTroubled);
}
