using Skep.Api;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.VolumeOperations;

/// <summary>The repositories that administrators have defined for the backups of stacks.</summary>
internal static class StoredRepositories
{
    private const int MaxRepositories = 100;

    private static readonly StoredKind<NamedRepository> Kind = new(ConfidentialKinds.Prefix + "repository.v1", NamedRepository.Parser);

    public static List<NamedRepository> All(IStoreLists view) =>
        [.. Kind.All(view).Select(static stored => stored.Value).OrderBy(static named => named.Name, StringComparer.Ordinal)];

    public static NamedRepository? Find(IStoreView view, string name) => Kind.Find(view, StoredVolumes.KeyOf(name));

    public static NamedRepository Get(IStoreView view, string name) => Find(view, name) ?? throw Refusal.NotFound(NotDefined(name));

    public static string NotDefined(string name) =>
        $"repository {UserText.Short(name)} is not defined: choose one from swarmctl repository ls, or ask an administrator to run "
        + $"swarmctl repository add {UserText.Short(name)} LOCATION";

    public static void Put(WriteTransaction tx, NamedRepository named)
    {
        if (Find(tx, named.Name) is null && Kind.Keys(tx).Count() >= MaxRepositories)
        {
            throw Refusal.Precondition($"the cluster has {MaxRepositories} repositories: remove one with swarmctl repository rm");
        }
        Kind.Put(tx, StoredVolumes.KeyOf(named.Name), named);
    }

    public static void Remove(WriteTransaction tx, string name) => Kind.Remove(tx, StoredVolumes.KeyOf(name));
}
