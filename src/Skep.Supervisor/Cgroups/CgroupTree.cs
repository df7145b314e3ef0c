using Skep.Supervisor.Native;

namespace Skep.Supervisor.Cgroups;

/// <summary>
/// The cgroups of this node: `skep-HASH` in each hierarchy used, with one cgroup for each task and one for the supervisor. In version 2, it
/// is at the root of the visible hierarchy, where Docker Engine has its own, too. Below this process's own cgroup, controllers could not be
/// enabled, and a service manager that stops the agent would also stop the tasks.
/// </summary>
internal sealed class CgroupTree
{
    private readonly string? _tracking;
    private readonly Dictionary<Controller, string> _limits = [];

    private CgroupTree(string? tracking, string text)
    {
        _tracking = tracking;
        Text = text;
    }

    /// <summary>Describes the cgroups in use.</summary>
    public string Text { get; private set; }

    public bool CanLimit(Controller controller) => _limits.ContainsKey(controller);

    /// <summary>Creates this node's directories where that is possible.</summary>
    public static CgroupTree Open(CgroupLayout layout, string name)
    {
        if (layout.Tracking is not { } root)
        {
            return new CgroupTree(null, "no cgroups are mounted: no limits");
        }
        string tracking = root + "/" + name;
        if (!CgroupFiles.Make(tracking, out string error))
        {
            return new CgroupTree(null, $"{tracking} cannot be created ({error}): no limits");
        }
        bool version2 = layout.Unified is not null;
        var tree = new CgroupTree(tracking, $"{(version2 ? "version 2" : "version 1")} at {tracking}");
        foreach (Controller controller in (Controller[])[Controller.Memory, Controller.Cpu, Controller.Pids])
        {
            string word = controller.ToString().ToLowerInvariant();
            if (layout.Controllers.TryGetValue(word, out string? parent))
            {
                if (CgroupFiles.Make(parent + "/" + name, out _))
                {
                    tree._limits[controller] = parent + "/" + name;
                }
            }
            else if (version2 && CgroupFiles.Enable(root, word) && CgroupFiles.Enable(tracking, word))
            {
                tree._limits[controller] = tracking;
            }
        }
        tree.Text += tree._limits.Count == 0 ? "; no limits are supported" : "; limits: " + string.Join(", ", tree._limits.Keys);
        return tree;
    }

    /// <summary>Moves this process into the supervisor's cgroup.</summary>
    public void JoinSupervisor()
    {
        if (_tracking is not null && CgroupFiles.Make(_tracking + "/supervisor", out _))
        {
            CgroupFiles.Write(_tracking + "/supervisor/cgroup.procs", "0");
        }
    }

    /// <summary>Leaves the supervisor's cgroup, and removes this node's empty cgroups.</summary>
    public void Leave()
    {
        if (_tracking is null)
        {
            return;
        }
        CgroupFiles.Write(Path.GetDirectoryName(_tracking) + "/cgroup.procs", "0");
        _ = Libc.RmDir(_tracking + "/supervisor");
        _ = Libc.RmDir(_tracking);
        foreach (string directory in _limits.Values)
        {
            _ = Libc.RmDir(directory);
        }
    }

    /// <summary>
    /// The directories of a task's cgroups; the first is the one that tracks its processes. Only cgroups with a limit are used.
    /// </summary>
    public IReadOnlyList<string> DirectoriesOf(string taskId, bool memory, bool cpu, bool pids)
    {
        if (_tracking is null)
        {
            return [];
        }
        var directories = new List<string> { _tracking + "/task-" + taskId };
        foreach ((Controller controller, bool wanted) in ((Controller, bool)[])
            [(Controller.Memory, memory), (Controller.Cpu, cpu), (Controller.Pids, pids)])
        {
            if (wanted && _limits.TryGetValue(controller, out string? parent)
                && parent + "/task-" + taskId is var directory && !directories.Contains(directory))
            {
                directories.Add(directory);
            }
        }
        return directories;
    }

    /// <summary>The directory with the files of a controller for a task.</summary>
    public string DirectoryOf(Controller controller, string taskId) => _limits[controller] + "/task-" + taskId;
}
