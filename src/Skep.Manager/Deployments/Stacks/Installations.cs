using System.Security.Cryptography;
using Docker.Swarmkit.V1;
using Skep.Manager.Pins;
using Skep.Specs;
using Skep.Store;
using Skep.V1;
using Kind = Skep.V1.GeneratedValue.Types.Kind;

namespace Skep.Manager.Stacks;

/// <summary>The records with the generated values and the package of stacks. Each lasts as long as its stack, or any of its data.</summary>
internal static class Installations
{
    private const string Lowercase = "abcdefghijklmnopqrstuvwxyz";
    private const string Alphanumeric = Lowercase + "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789";
    private const int DefaultLength = 32;

    /// <summary>A stack's record; null if it has none, or one that is about to be removed.</summary>
    public static StoredInstallation? Find(IStoreView view, string stack) =>
        SharedKinds.InstallationOf(view, stack) is { } installed && IsNeeded(view, installed, new(() => FoundVolumes.From(view)))
            ? installed
            : null;

    /// <summary>The values of a deployed stack follow its owner. Those that a removed one has left do not.</summary>
    public static void ChangeOwner(WriteTransaction tx, StackAccess stack, string owner)
    {
        StoredInstallation? installed = SharedKinds.InstallationOf(tx, stack.Name);
        if (installed?.Owner == stack.Owner && owner != stack.Owner && StoredDeployments.Find(tx, stack.Name) is not null)
        {
            SharedKinds.Installations.Put(tx, SharedKinds.KeyOfStack(stack.Name), new(installed) { Owner = owner });
        }
    }

    public static string Generate(GeneratedValue declared)
    {
        int length = declared.Length > 0 ? (int)declared.Length : DefaultLength;
        return declared.Kind switch
        {
            Kind.Hex or Kind.Instance => RandomNumberGenerator.GetHexString(length, lowercase: true),
            Kind.Base64 => Convert.ToBase64String(RandomNumberGenerator.GetBytes(length)),
            Kind.Uuid => Guid.NewGuid().ToString(),
            Kind.Username => RandomNumberGenerator.GetString(Lowercase, length),
            _ => RandomNumberGenerator.GetString(Alphanumeric, length),
        };
    }

    /// <summary>Removes the records that are not needed. The caller holds the gate of stacks.</summary>
    /// <returns>Whether one stays only for its volumes.</returns>
    public static async Task<bool> SweepAsync(ClusterStore store, CancellationToken ct)
    {
        IStoreLists all = store.CaptureLists();
        var found = new Lazy<FoundVolumes>(() => FoundVolumes.From(all));
        HashSet<string> deployed = [.. StoredDeployments.Kind.Keys(all)];
        List<(string Key, StoredInstallation Value)> removed = SharedKinds.Installations.All(all).FindAll(i => !deployed.Contains(i.Key));
        List<string> unneeded = [.. removed.Where(i => !store.Read(view => IsNeeded(view, i.Value, found))).Select(static i => i.Key)];
        await store.BatchAsync(unneeded, SharedKinds.Installations.Remove, ct);
        return unneeded.Count < removed.Count;
    }

    // A volume that pins no task has no record, but its node reports it.
    private static bool IsNeeded(IStoreView view, StoredInstallation installed, Lazy<FoundVolumes> found) =>
        installed.HasUntrackedData || StoredDeployments.Find(view, installed.Stack) is not null
        || installed.Volumes.SelectMany(static source => NamedVolumes.NamesInAllSlots(new Mount { Source = source }, service: null))
            .Any(name => StoredVolumes.Find(view, name) is not null || found.Value.Has(name));
}
