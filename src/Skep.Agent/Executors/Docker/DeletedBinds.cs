using Skep.Api;
using Skep.Specs;
using SpecMount = Docker.Swarmkit.V1.Mount;

namespace Skep.Agent.Executors.Docker;

/// <summary>
/// Finds a bound directory that was deleted on the node while its container runs. The container keeps the deleted directory, even if the
/// path is created again: it is empty, and nothing can be written to it.
/// </summary>
internal sealed class DeletedBinds(SwarmTask task)
{
    private readonly List<(string Path, string Target)> _binds =
    [
        .. task.Spec.Container.Mounts.Where(static m => m.Type == SpecMount.Types.Type.Bind).Select(static m => (m.Source, m.Target)),
        .. HostBinds.BoundDevicesOf(task.Spec),
    ];

    public bool HasBinds => _binds.Count > 0;

    /// <summary>Describes the first such bind, with its fix; null if there is none.</summary>
    public string? Find(RunningContainer container)
    {
        // Editors and package managers replace files all the time, and the container can still read the old one.
        List<string> deleted = [.. container.Mounts.Where(static mount => mount.IsDeleted).Select(static mount => mount.Point)];
        (string? path, string target) = _binds.Find(bind =>
            deleted.Contains(ContainerMismatch.Normalize(bind.Target)) && WasDirectory($"{container.Root}/{bind.Target}", bind.Path));
        return path is not null
            ? $"mount {UserText.Short(target)}: its directory {UserText.Short(path)} was deleted on the node, so the "
                + $"container cannot read or write files there. {TaskReplacement.Advise(task)}"
            : null;
    }

    /// <summary>Whether a bind whose source was deleted is one of a directory.</summary>
    /// <param name="inContainer">The mount point. Only root can look into a container.</param>
    /// <param name="source">The path on the node, where a file that was replaced is a file again.</param>
    internal static bool WasDirectory(string inContainer, string source)
    {
        if (Path.Exists(inContainer))
        {
            return Directory.Exists(inContainer);
        }
        try
        {
            return File.GetAttributes(source).HasFlag(FileAttributes.Directory);
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            return true; // nothing has replaced it, so it is gone, whatever it was
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false; // this user cannot tell
        }
    }
}
