using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Api;
using Skep.Manager.Pins;
using Skep.Manager.Volumes;
using Skep.Scheduling;
using Skep.Specs;
using Skep.Specs.Labels;
using Skep.Specs.Stacks;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Stacks;

/// <summary>The named volumes of a stack's services.</summary>
internal static class StackVolumes
{
    private const int MaxVolumes = 2_000;

    // A step's transaction can take this many further changes.
    private const int MaxForgotten = 8;

    /// <summary>The names of the volumes that have the stack's label. Of those with a name for each slot, all that exist.</summary>
    public static List<string> Declared(IStoreView view, string stack, IEnumerable<Service> services)
    {
        IEnumerable<string> names =
            from service in services
            from mount in MountsOf(service.Spec)
            where mount.VolumeOptions?.Labels.GetValueOrDefault(StackLabels.Namespace) == stack
            let recorded = NamedVolumes.NamesInAllSlots(mount, service.Spec.Annotations)
                .Where(name => StoredVolumes.Find(view, name) is not null)
            from name in recorded.DefaultIfEmpty(mount.Source)
            select name;
        return [.. names.Distinct().Order(StringComparer.Ordinal)];
    }

    /// <summary>The volumes of a stack that no service mounts. A role for a label shows only those that the stack may use.</summary>
    public static List<string> Unused(ClusterStore store, string stack, IReadOnlyCollection<string> anyLabel)
    {
        StackAccess access = store.Read(view => SharedKinds.AccessOf(view, stack));
        if (!access.Covers(anyLabel))
        {
            return [];
        }
        IStoreLists all = store.CaptureLists();
        List<string> names = [.. from stored in StoredVolumes.Kind.All(all) where IsOfStack(stored.Value) select stored.Value.Name];
        VolumeUses? uses = names.Count == 0 ? null : new(all);
        return [.. names.Where(name => !uses!.ServicesOf(name).Any()).Order(StringComparer.Ordinal)];

        // A stack does not own the volumes of its slots, so only their names and those of their services tell.
        bool IsOfStack(StoredVolume volume) => access.Owns(volume.Name)
            || (HasPrefix(volume.Name) && volume.Copies.SelectMany(static copy => copy.Services).All(HasPrefix)
                && (anyLabel.Count == 0 || access.Entrusts(volume.Name)) && !HasOwner(volume.Name));

        bool HasPrefix(string name) => name.StartsWith($"{stack}_", StringComparison.Ordinal);

        // The prefix shop_ is also that of the stack shop_eu.
        bool HasOwner(string volume) => store.Read(view => OwnedVolumes.PossibleOwnersOf(volume).Any(name =>
            SharedKinds.AccessOf(view, name).Owns(volume) || (name.Length > stack.Length && IsKnown(view, name))));

        static bool IsKnown(IStoreView view, string name) =>
            StoredDeployments.Find(view, name) is not null
            || SharedKinds.StackAccess.Find(view, SharedKinds.KeyOfStack(name)) is not null;
    }

    /// <summary>Where these volumes are. A role for a label shows only those that the stack owns, and its own services.</summary>
    public static List<LocalVolume> Show(ClusterStore store, List<string> volumes, LabelScope scope, StackAccess stack)
    {
        List<StoredVolume> records = store.Read(view => volumes.Where(name => scope.AllowsAll || stack.Owns(name))
            .Select(name => StoredVolumes.Find(view, name)).OfType<StoredVolume>().ToList());
        List<LocalVolume> shown = records.Count == 0 ? [] : records.ConvertAll(new VolumeView(store.CaptureLists()).Show);
        foreach (LocalVolumeCopy copy in shown.SelectMany(static volume => volume.Copies))
        {
            List<string> hidden =
                store.Read(view => copy.Services.Where(name => !scope.Allows(view.ByName<Service>(name)?.Spec.Annotations)).ToList());
            hidden.ForEach(name => copy.Services.Remove(name));
        }
        return shown;
    }

    /// <summary>Another service than these, existing or removed, whose data a volume may hold; null if there is none.</summary>
    public static string? OtherUser(IStoreView view, string volume, IEnumerable<Service> services) =>
        (StoredVolumes.Find(view, volume)?.Copies ?? []).SelectMany(static copy => copy.Services)
            .Except(services.Select(static s => s.Spec.Annotations.Name), StringComparer.OrdinalIgnoreCase)
            .FirstOrDefault(name => !services.Any(service => OneOffJobs.IsNameOf(name, service.Spec.Annotations.Name)));

    /// <summary>Removes the old name of a renamed service from its volumes, whose data is now its successor's.</summary>
    public static void ForgetPredecessor(WriteTransaction tx, Service removed)
    {
        if (removed.Spec.Annotations.Labels.GetValueOrDefault(StackLabels.StoppedFor) is not { } successor)
        {
            return;
        }
        foreach (string name in LocalVolumes.MountedBy(LocalVolumes.NextTask(removed, slot: 1)).Take(MaxForgotten))
        {
            StoredVolume? volume = StoredVolumes.Find(tx, name);
            if (volume?.CopyFor(successor) is { } copy && copy.Services.Contains(successor))
            {
                string old = removed.Spec.Annotations.Name;
                copy.Services.Where(user => user == old || OneOffJobs.IsNameOf(user, old)).ToList().ForEach(u => copy.Services.Remove(u));
                StoredVolumes.Put(tx, volume);
            }
        }
    }

    /// <summary>Adds to a plan where the volumes of these services are, and what keeps it from finding their data.</summary>
    public static void Plan(ClusterStore store, Lazy<FoundVolumes> found, IEnumerable<ResolvedService> services, StackPlan plan)
    {
        foreach (IGrouping<string, Use> uses in services.SelectMany(UsesOf).GroupBy(static use => use.Volume).Take(MaxVolumes)
            .OrderBy(static uses => uses.Key, StringComparer.Ordinal))
        {
            StoredVolume? record = store.Read(view => StoredVolumes.Find(view, uses.Key));
            var volume = new PlannedVolume
            {
                Name = uses.Key,
                Services = { uses.Select(static use => use.Service.Name).Distinct().Order(StringComparer.Ordinal) },
                Nodes = { NodesOf(record) },
                Pinned = uses.Any(static use => use.IsPinned),
            };
            if (store.Read(view => VolumeFaults.Of(view, record)) is { } fault && volume.Pinned)
            {
                volume.Fault = $"{fault.Summary}. {fault.Advice}";
            }
            plan.Volumes.Add(volume);
            if (record is not null || !uses.Any(static use => use is { IsPinned: true, Service.Spec.Replicated: not { Replicas: 0 } }))
            {
                continue;
            }
            bool isExternal = uses.Any(static use => FoundVolumes.IsExternal(use.Service.Spec, use.Volume));
            FoundVolumes reported = found.Value;
            string? error = store.Read(view => PlanAdoption(view, volume, reported, isExternal));
            if (error is not null && plan.Errors.Count < PlanLimits.MaxProblems)
            {
                const uint Code = (uint)StatusCode.FailedPrecondition;
                plan.Errors.Add(new SpecProblem { Field = "volumes", Message = error, Code = Code });
            }
        }
    }

    // Returns why the volume's data cannot be used, or null.
    private static string? PlanAdoption(IStoreView view, PlannedVolume volume, FoundVolumes found, bool isExternal)
    {
        string choose = $"swarmctl volume release {volume.Name} --to NODE";
        List<FoundCopy> copies = found.CandidatesFor(view, volume.Name, isExternal);
        if (copies.Count > 1)
        {
            string nodes = UserText.List(copies.Select(static copy => copy.NodeName));
            return $"volume {volume.Name} has different data on the nodes {nodes}: choose one with {choose}";
        }
        if (copies is not [var copy])
        {
            if (!isExternal || !found.IsAbsentEverywhere(view, volume.Name))
            {
                return null;
            }
            return NamedVolumes.IsAnonymous(volume.Name)
                ? $"nodes do not report anonymous volumes: name the node that has this one with {choose}"
                : $"the external volume {volume.Name} exists on no node: check its name, or create it with docker volume create";
        }
        volume.Nodes.Add(copy.NodeName);
        volume.Adopted = true;
        return copy.Disk.ForeignWriter.Length > 0
            ? $"container {UserText.Quote(copy.Disk.ForeignWriter)} on node {copy.NodeName} is writing to volume {volume.Name}, and two "
                + "writers can corrupt it: stop it first, for example with docker compose down"
            : null;
    }

    private static IEnumerable<Mount> MountsOf(ServiceSpec? spec) =>
        (spec?.Task?.Container?.Mounts ?? []).Where(static m => m is { Type: Mount.Types.Type.Volume, Source.Length: > 0 });

    private static IEnumerable<Use> UsesOf(ResolvedService declared)
    {
        ServiceSpec spec = declared.Spec;
        var service = new Service { Spec = spec, SpecVersion = SkepLabels.SpecVersionOf(spec, null, 0, SkepLabels.Level) };
        foreach (ulong slot in NamedVolumes.SlotsWithOwnVolumes(spec))
        {
            SwarmTask task = LocalVolumes.NextTask(service, slot);
            HashSet<string> pinned = [.. LocalVolumes.TiedTo(service, task)];
            foreach (string name in MountsOf(spec).Select(m => NamedVolumes.NameInSlot(m, task, slot) ?? m.Source))
            {
                yield return new(name, declared, pinned.Contains(name));
            }
        }
    }

    private static IEnumerable<string> NodesOf(StoredVolume? record) =>
        (record?.Copies ?? []).Where(static copy => !copy.Released).Select(static copy => copy.NodeName).Order(StringComparer.Ordinal);

    private sealed record Use(string Volume, ResolvedService Service, bool IsPinned);
}
