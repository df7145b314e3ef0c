using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Compose.Files;
using Skep.Compose.Model;
using Skep.Specs;
using Skep.Specs.Labels;
using Skep.Specs.Stacks;
using Skep.V1;
using Kind = Skep.V1.ProjectDirectory.Types.Kind;

namespace Skep.Compose.Translation;

/// <summary>
/// Decides which relative binds keep their data: they are bound on the node that has them, or copied into a volume. What exists in the
/// cluster comes before the files on this machine, so a later deployment never replaces data, wherever it is typed.
/// </summary>
internal sealed class ProjectDirectories
{
    private readonly StackDraft _stack;
    private readonly DirectoryFacts _facts;
    private readonly Dictionary<string, ProjectDirectory> _decided = new(StringComparer.Ordinal);

    /// <param name="canShip">Whether a path that exists can become configs, for a mount that is read-only or not.</param>
    public ProjectDirectories(StackDraft stack, DirectoryFacts facts, Func<string, bool, bool> canShip)
    {
        (_stack, _facts) = (stack, facts);
        ILookup<string, Setting> mounts = RelativeMounts(stack.Root).ToLookup(RelativeBinds.PathOf, StringComparer.Ordinal);
        foreach (string path in facts.Choices.Keys.Where(path => !mounts.Contains(path)))
        {
            stack.Root.Error($"--directory: no service binds {stack.Show(path)} by a relative path; check the path and the profiles");
        }

        // A directory comes before those inside it.
        foreach (IGrouping<string, Setting> same in mounts.OrderBy(static same => same.Key.Length))
        {
            Setting keys = same.FirstOrDefault(static mount => mount["read_only"].Flag != true) ?? same.First();
            try
            {
                if (Decide(same.Key, keys, canShip) is { } directory)
                {
                    _decided[same.Key] = directory;
                }
            }
            catch (IOException e)
            {
                keys.Error($"cannot read {stack.Show(same.Key)}: {e.Message}; run the command as a user who can, such as root");
                _decided[same.Key] = Describe(same.Key, keys, Kind.Volume);
            }
        }
        stack.Spec.Directories.Add(_decided.Values.OrderBy(static directory => directory.Name, StringComparer.Ordinal));
    }

    private bool IsOnNode => _facts.Cluster.NodeId.Length > 0;

    public static IEnumerable<Setting> RelativeMounts(Setting root) => root["services"].Entries
        .SelectMany(static service => service["volumes"].Items)
        .Where(static keys => keys["type"].Text == "bind" && keys["source"].Base != PathBase.None);

    /// <summary>Completes a mount of a path that keeps its data. Returns false for any other path.</summary>
    public bool TryMount(ServiceDraft service, string path, Setting keys, Mount mount)
    {
        if (_decided.GetValueOrDefault(path) is not { } directory)
        {
            return false;
        }
        if (directory.Kind == Kind.Bind)
        {
            Bind(service, directory, keys, mount);
            return true;
        }
        (mount.Type, mount.Source) = (Mount.Types.Type.Volume, directory.Volume);
        mount.VolumeOptions = new() { Labels = { _stack.Labels() } };
        if (directory.Kind == Kind.Copy && service.Spec.IsGlobal())
        {
            keys.Error($"a copy of {directory.Name} would be on one node, and the service is global; use an absolute path, or add :ro");
        }
        return true;
    }

    /// <summary>
    /// Keeps the services that share volumes with a bound one on its node too. One of them may be deployed first, and would choose the
    /// node of those volumes.
    /// </summary>
    public void ConstrainSharers()
    {
        HashSet<string> boundNodes = [.. _decided.Values.Where(static d => d.Kind == Kind.Bind).Select(static d => d.NodeId)];
        List<ServiceSpec> specs = [.. _stack.Services.Values.Select(static service => service.Spec)];
        ILookup<string, ServiceSpec> users = specs.SelectMany(VolumeGroups.MountedBy, static (spec, volume) => (Spec: spec, Volume: volume))
            .ToLookup(static use => use.Volume, static use => use.Spec);
        foreach (string nodeId in boundNodes)
        {
            var open = new Queue<ServiceSpec>(specs.Where(spec => StackNodes.ConstraintsOf(spec).Contains(nodeId)));
            HashSet<string> visited = [];
            while (open.TryDequeue(out ServiceSpec? spec))
            {
                foreach (ServiceSpec sharer in VolumeGroups.MountedBy(spec).Where(visited.Add).SelectMany(volume => users[volume])
                    .Where(other => !StackNodes.ConstraintsOf(other).Contains(nodeId)))
                {
                    StackNodes.Constrain(sharer, nodeId);
                    open.Enqueue(sharer);
                }
            }
        }
    }

    /// <summary>Whether a path is copied now.</summary>
    public bool IsCopied(string path) => _decided.GetValueOrDefault(path)?.Kind == Kind.Copy;

    private void Bind(ServiceDraft service, ProjectDirectory directory, Setting keys, Mount mount)
    {
        (mount.Type, mount.Source) = (Mount.Types.Type.Bind, TemplateEscapes.Of(directory.Path, keys));
        StackNodes.Constrain(service.Spec, directory.NodeId);
        if (!mount.Readonly && !HostBinds.MayHaveData(mount))
        {
            keys.Warning($"{UserText.Short(directory.Path)} is in a directory of the system, so nothing checks that it still has its data "
                + "when a task starts; keep the project in another place, such as /srv");
        }
        if (!HostBinds.MayHaveData(mount) || service.Spec.IsGlobal())
        {
            return;
        }
        service.Spec.Annotations.Labels[SkepLabels.BindNode.Name] = directory.NodeId;

        // As Compose does. The node creates it only at the first start, so a directory that has vanished is not replaced.
        if (FindBoundParent(RelativeBinds.PathOf(keys)) is not null && keys["bind"]["create_host_path"].Flag != false)
        {
            MountKeys.AskToCreate(service, mount);
        }
    }

    private ProjectDirectory? Decide(string path, Setting keys, Func<string, bool, bool> canShip)
    {
        string volume = _stack.NameOfBind(path, keys);
        ProjectDirectory? recorded = _facts.Cluster.Bound.FirstOrDefault(bound => bound.Volume == volume);
        bool hasVolume = _facts.Cluster.Volumes.Contains(volume), isWritten = keys["read_only"].Flag != true;
        if (_facts.Cluster.Incomplete.Contains(volume))
        {
            keys.Error($"a copy of {_stack.Show(path)} is in progress, or has broken off; unless swarmctl volume operations lists it "
                + $"as running, run swarmctl volume rm {volume}, and deploy again");
            return Describe(path, keys, Kind.Volume);
        }
        if (_facts.Choices.TryGetValue(path, out DirectoryChoice choice))
        {
            return Choose(path, keys, choice, recorded, hasVolume);
        }
        if (recorded is not null)
        {
            return Keep(path, keys, recorded, isConfirmed: false);
        }
        if (!hasVolume && FindBoundParent(path) is { } parent)
        {
            ProjectDirectory outer = _decided[parent];
            return Describe(path, keys, Kind.Bind, outer.Path + path[parent.Length..], outer.NodeId);
        }
        FileKind kind = _stack.Files.Stat(path).Kind;
        if (kind == FileKind.Missing || (kind == FileKind.Directory && !HasFiles(path)))
        {
            return hasVolume ? Describe(path, keys, Kind.Volume) : null;
        }
        if (canShip(path, !isWritten))
        {
            return null;
        }
        if (hasVolume)
        {
            return KeepVolume(path, keys);
        }

        // A copy of what the service only reads would never be updated.
        bool mayCopy = kind == FileKind.Directory && isWritten;
        if (!IsOnNode && !mayCopy)
        {
            return null;
        }
        if (LeavesThroughLink(path))
        {
            keys.Error($"{_stack.Show(path)} leads through a link to {UserText.Short(_facts.RealPath(path))}, outside the project; to use "
                + $"that, add --directory {_stack.Show(path)}={(IsOnNode ? "bind" : "copy")}");
        }
        return IsOnNode ? BindHere(path, keys) : Describe(path, keys, Kind.Copy, _facts.RealPath(path));
    }

    private ProjectDirectory Choose(string path, Setting keys, DirectoryChoice choice, ProjectDirectory? recorded, bool hasVolume)
    {
        string name = _stack.Show(path);
        bool exists = _stack.Files.Stat(path).Kind != FileKind.Missing;
        ProjectDirectory chosen = Describe(path, keys, Kind.Volume);
        switch (choice)
        {
            case DirectoryChoice.Keep when recorded is not null:
            case DirectoryChoice.Bind when recorded is not null && (!IsOnNode || !exists):
                return Keep(path, keys, recorded, isConfirmed: true);
            case DirectoryChoice.Keep:
                keys.Error($"no deployment has bound {name}, so there is nothing to keep; remove --directory {name}=keep");
                break;
            case DirectoryChoice.Bind when !IsOnNode:
                keys.Error($"cannot bind {name}, because this machine is not a node with an engine and Skep 0.4 or later; run the "
                    + "command on one, or copy it");
                break;
            case DirectoryChoice.Bind when !exists:
                keys.Error($"cannot bind {name}, because it does not exist; create it");
                break;
            case DirectoryChoice.Bind:
                chosen = BindHere(path, keys);
                break;
            case DirectoryChoice.Copy when hasVolume && recorded is null:
                return KeepVolume(path, keys);
            case DirectoryChoice.Copy when hasVolume:
                keys.Error($"the volume {chosen.Volume} exists from before {name} was bound; replace its data with swarmctl volume import "
                    + $"{chosen.Volume} --replace --from {name}, and deploy with --directory {name}=volume");
                break;
            case DirectoryChoice.Copy when !HasFiles(path):
                keys.Error($"cannot copy {name}: expected a directory with files");
                break;
            case DirectoryChoice.Copy:
                chosen = Describe(path, keys, Kind.Copy, _facts.RealPath(path));
                break;
        }
        if (recorded is not null && (recorded.NodeId, recorded.Path) != (chosen.NodeId, chosen.Path))
        {
            keys.Warning($"the data in {PlaceOf(recorded)} stays there, and is no longer used for {name}");
        }
        else if (recorded is null && hasVolume && chosen.Kind == Kind.Bind)
        {
            keys.Warning($"the data in the volume {chosen.Volume} stays there, and is no longer used for {name}");
        }
        chosen.IsChosen = true;
        return chosen;
    }

    private ProjectDirectory Keep(string path, Setting keys, ProjectDirectory recorded, bool isConfirmed)
    {
        string name = _stack.Show(path);
        bool hasOtherFiles = HasFiles(path) && (_facts.Cluster.NodeId, _facts.RealPath(path)) != (recorded.NodeId, recorded.Path);
        if (hasOtherFiles && !isConfirmed && _facts.Cluster.Unused.Contains(recorded.Volume))
        {
            // The project may have been moved while its stack was removed.
            keys.Error($"{name} has files here, but an earlier deployment has bound {PlaceOf(recorded)}; to continue with that, add "
                + $"--directory {name}=keep, and to use these files, --directory {name}={(IsOnNode ? "bind" : "copy")}");
        }
        else if (hasOtherFiles)
        {
            keys.Warning($"the files in {name} on this machine are not used: it stays bound to {PlaceOf(recorded)}");
        }
        return new(Describe(path, keys, Kind.Bind, recorded.Path, recorded.NodeId)) { IsChosen = isConfirmed };
    }

    private ProjectDirectory KeepVolume(string path, Setting keys)
    {
        ProjectDirectory directory = Describe(path, keys, Kind.Volume);
        if (_facts.Cluster.Unused.Contains(directory.Volume))
        {
            // The files may have changed since a deployment has copied them, and then failed.
            keys.Error($"{directory.Name} was copied into the volume {directory.Volume} before, but no service has used that; to use it, "
                + $"add --directory {directory.Name}=volume, and to start from these files, run swarmctl volume rm {directory.Volume}");
            return directory;
        }
        keys.Warning($"the files in {directory.Name} on this machine are not used: its data is in the volume {directory.Volume}. To use "
            + $"the files instead, deploy on their node with --directory {directory.Name}=bind, or run swarmctl volume import --replace");
        return directory;
    }

    private static string PlaceOf(ProjectDirectory bound) =>
        $"{UserText.Short(bound.Path)} on node {(bound.NodeName.Length > 0 ? bound.NodeName : bound.NodeId)}";

    private ProjectDirectory BindHere(string path, Setting keys) =>
        Describe(path, keys, Kind.Bind, _facts.RealPath(path), _facts.Cluster.NodeId);

    private ProjectDirectory Describe(string path, Setting keys, Kind kind, string realPath = "", string nodeId = "") =>
        new() { Volume = _stack.NameOfBind(path, keys), Name = _stack.Show(path), Kind = kind, Path = realPath, NodeId = nodeId };

    private string? FindBoundParent(string path) =>
        RelativeBinds.Parents(path).FirstOrDefault(parent => _decided.GetValueOrDefault(parent)?.Kind == Kind.Bind);

    // A database's directory is often closed to the user. It has files, and a node can bind it all the same.
    private bool HasFiles(string path)
    {
        try
        {
            return _stack.Files.Stat(path).Kind == FileKind.Directory && !RelativeBinds.IsEmpty(_stack.Files, path);
        }
        catch (IOException)
        {
            return true;
        }
    }

    // A path with .. says itself that it leaves.
    private bool LeavesThroughLink(string path) => HostBinds.IsWithin(path, _stack.Project.Directory)
        && !HostBinds.IsWithin(_facts.RealPath(path), _facts.RealPath(_stack.Project.Directory));
}
