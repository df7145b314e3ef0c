using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Orchestration;
using Skep.Manager.Volumes;
using Skep.Specs;
using Skep.Store;
using Skep.V1;
using Kind = Skep.V1.ProjectDirectory.Types.Kind;

namespace Skep.Manager.Stacks;

/// <summary>Tells clients what became of a stack's project directories, and asks nodes about those that are to be bound.</summary>
internal sealed class DirectoryLookup(ClusterStore store, FindDirectories search)
{
    private const int MaxVolumes = 10_000;

    public static IReadOnlyList<ProjectDirectory> BoundBy(IStoreView view, string stack) =>
        StoredDeployments.Directories.Find(view, StoredDeployments.KeyOf(stack))?.Bound ?? [];

    public static bool IsSamePlace(ProjectDirectory a, ProjectDirectory b) => (a.Kind, a.NodeId, a.Path) == (b.Kind, b.NodeId, b.Path);

    public async Task<FindDirectoriesResponse> FindAsync(FindDirectoriesRequest request, CancellationToken ct)
    {
        IStoreLists all = store.CaptureLists();
        List<ServiceSpec> services = ServicesOf(request.Stack, all);
        var response = new FindDirectoriesResponse
        {
            Bound = { store.Read(view => BoundBy(view, request.Stack).Select(bound => WithNodeName(view, bound)).ToList()) },
            Volumes = { VolumesOf(request.Stack, services, all) },
        };
        HashSet<string> mounted = [.. services.SelectMany(MountsOf).Select(static mount => mount.Source)];
        response.Unused.Add(response.Bound.Where(bound => !mounted.Contains(bound.Path)).Select(static bound => bound.Volume));
        List<StoredVolume?> records = store.Read(view => response.Volumes.Select(name => StoredVolumes.Find(view, name)).ToList());
        foreach (StoredVolume volume in records.OfType<StoredVolume>())
        {
            if (volume.Copies.Count > 0 && volume.Copies.All(static copy => copy.Incomplete))
            {
                response.Incomplete.Add(volume.Name);
            }
            if (!mounted.Contains(volume.Name) && volume.Copies.SelectMany(static copy => copy.Services).All(string.IsNullOrEmpty))
            {
                response.Unused.Add(volume.Name);
            }
        }
        if (await FindClientAsync(request, all, ct) is { } node)
        {
            (response.NodeId, response.NodeName) = (node.Id, NodeNames.Of(node));
        }
        return response;
    }

    /// <summary>Why the directories that a stack begins to write cannot be bound now.</summary>
    public async Task<List<string>> InspectAsync(StackSpec stack, CancellationToken ct)
    {
        List<ProjectDirectory> bound = [.. stack.Directories.Where(static directory => directory.Kind == Kind.Bind)];
        if (bound.Count == 0)
        {
            return [];
        }
        HashSet<string> written = [.. stack.Services.SelectMany(static service => WrittenBy(service.Spec?.Task))];
        List<string> errors = [];
        foreach (IGrouping<string, ProjectDirectory> ofNode in bound.Where(d => written.Contains(d.Path)).GroupBy(static d => d.NodeId))
        {
            if (store.Read(view => view.Get<Node>(ofNode.Key)) is not { } node)
            {
                continue; // the plan reports it
            }
            List<(SwarmTask Task, string Path)> writers = store.Read(view => view.TasksByNode(node.Id)
                .Where(static task => !task.HasEnded())
                .SelectMany(static task => WrittenBy(task.Spec), static (task, path) => (task, path)).ToList());
            HashSet<string> inUse =
            [
                .. writers.Where(writer => IsOfStack(writer.Task, stack.Name) && writer.Task.Observed() >= TaskState.Starting)
                    .Select(static writer => writer.Path),
            ];
            foreach (ProjectDirectory[] some in ofNode.Where(d => !inUse.Contains(d.Path)).Chunk(HostBinds.MaxPerTask))
            {
                BindSearch found = await search([node], some.Select(static d => d.Path), ct);
                errors.AddRange(
                    some.Select(d => WhyShared(stack.Name, d, writers) ?? WhyUnavailable(stack, d, node, found)).OfType<string>());
            }
        }
        return errors;
    }

    public static ProjectDirectory WithNodeName(IStoreView view, ProjectDirectory directory) =>
        new(directory) { NodeName = view.Get<Node>(directory.NodeId) is { } node ? NodeNames.Of(node) : "" };

    // A node may have a volume that the store has no record of, such as that of a global service, or after a restore.
    private static IEnumerable<string> VolumesOf(string stack, List<ServiceSpec> services, IStoreLists all)
    {
        IEnumerable<string> recorded = StoredVolumes.Kind.All(all).Select(static stored => stored.Value.Name);
        IEnumerable<string> reported = StoredVolumes.Inventories.All(all).SelectMany(static stored => stored.Value.Volumes)
            .Where(static disk => disk.HasData).Select(static disk => disk.Name);

        // Generated names are cut to 47 characters before their hash.
        string prefix = $"{stack}_"[..Math.Min(stack.Length + 1, 47)];
        return services.SelectMany(MountsOf).Select(static mount => mount.Source)
            .Concat(recorded).Concat(reported).Where(name => name.StartsWith(prefix, StringComparison.Ordinal)).Distinct().Take(MaxVolumes);
    }

    private static List<ServiceSpec> ServicesOf(string stack, IStoreLists all) =>
        [.. all.List<Service>().Where(service => StoredDeployments.StackOf(service) == stack).Select(static service => service.Spec)];

    private static IEnumerable<Mount> MountsOf(ServiceSpec spec) => spec.Task?.Container?.Mounts ?? [];

    private static IEnumerable<string> WrittenBy(TaskSpec? spec) => (spec?.Container?.Mounts ?? [])
        .Where(static mount => mount is { Type: Mount.Types.Type.Bind, Readonly: false }).Select(static mount => mount.Source.TrimEnd('/'));

    private static bool IsOfStack(SwarmTask task, string stack) => StackLabels.StackOf(task.ServiceAnnotations) == stack;

    private static string? WhyShared(string stack, ProjectDirectory directory, List<(SwarmTask Task, string Path)> writers) =>
        writers.Find(writer => !IsOfStack(writer.Task, stack) && HostBinds.IsWithin(writer.Path, directory.Path)).Task is { } task
            ? $"service {task.ServiceAnnotations?.Name} is writing to {UserText.Short(directory.Name)}, and two writers can corrupt it: "
                + "remove that service or its stack first, or deploy a copy of the project"
            : null;

    private string? WhyUnavailable(StackSpec stack, ProjectDirectory directory, Node node, BindSearch found)
    {
        string name = UserText.Short(directory.Name);

        // A service that has the directory already is checked by its node before each start, and waits for that node.
        bool isMounted = ServicesOf(stack.Name, store.CaptureLists()).SelectMany(MountsOf).Any(mount => mount.Source == directory.Path);
        if (found.Found.FirstOrDefault()?.Sources.Find(source => source.Path == directory.Path) is not { } onDisk)
        {
            return isMounted ? null : $"node {NodeNames.Of(node)} does not respond, so nothing shows what writes to {name}: try again";
        }
        if (onDisk.ForeignWriter.Length > 0)
        {
            return $"container {UserText.Quote(onDisk.ForeignWriter)} on node {NodeNames.Of(node)} is writing to {name}, and two writers "
                + "can corrupt it: stop it first, for example with docker compose down";
        }
        bool isInner = stack.Directories
            .Any(outer => outer.Kind == Kind.Bind && outer.Path != directory.Path && HostBinds.IsWithin(directory.Path, outer.Path));
        bool hasVanished = onDisk is { Kind: not BindSource.Types.Kind.Other, HasData: false };
        return hasVanished && !isMounted && !isInner && !directory.IsChosen
            ? $"{name} is bound to {UserText.Short(directory.Path)} on node {NodeNames.Of(node)}, which is missing or empty: restore it, "
                + $"or mount its disk. To start empty, create it, and add --directory {name}=keep"
            : null;
    }

    // The choice between binding and copying is permanent, so it must not depend on an engine that is restarting.
    private bool HasHadEngine(Node node) => store.Read(view => StoredVolumes.HasHadEngine(view, node));

    // A client in a container may share the node's kernel and network, and have other files.
    private async Task<Node?> FindClientAsync(FindDirectoriesRequest request, IStoreLists all, CancellationToken ct)
    {
        List<Node> candidates =
        [
            .. all.List<Node>()
                .Where(node => request.BootId.Length > 0 && SkepMark.BootOf(node.Description) == request.BootId)
                .Where(HasHadEngine)
                .OrderBy(NodeNames.Of, StringComparer.Ordinal),
        ];
        if (candidates.Count == 0)
        {
            return null;
        }
        BindSearch found = await search(candidates, [request.ProjectPath], ct);
        if (found is { Found: [], Silent: [var silent, ..] })
        {
            throw Refusal.Precondition(
                $"this machine is node {NodeNames.Of(silent)}, which does not respond: start its swarmd and its container engine, or run "
                + "the command on another machine");
        }

        // Nodes report no inode for a network file system, or if their swarmd runs in a container.
        return found.Found.Find(holder => holder.Sources.Exists(source => source.Kind == BindSource.Types.Kind.Other
            || (source.Kind == BindSource.Types.Kind.Directory && source.Inode == request.ProjectInode)))?.Node;
    }
}
