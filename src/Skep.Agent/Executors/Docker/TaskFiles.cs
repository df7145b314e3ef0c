using System.Globalization;
using System.Runtime.InteropServices;
using Docker.Swarmkit.V1;
using Microsoft.Extensions.Logging;
using Engine = Docker.DotNet.Models;

namespace Skep.Agent.Executors.Docker;

/// <summary>
/// Writes secrets and configs as files to a tmpfs that only root can read. From there they are mounted into the containers. They exist from
/// before the container starts until it is removed.
/// </summary>
internal sealed partial class TaskFiles(string directory, ILogger logger)
{
    private const uint GoPermissionBits = 0x1FF;
    private const string SecretsTarget = "/run/secrets";
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;
    private readonly Lock _gate = new();
    private bool _isReady;

    /// <summary>Whether the task has secrets or configs.</summary>
    public static bool Any(SwarmTask task) => task.Spec.Container.Secrets.Count + task.Spec.Container.Configs.Count > 0;

    /// <summary>Returns the bind mounts for the task's files, without writing them.</summary>
    /// <exception cref="TaskRejectedException">A reference is not to a file, or two have the same target.</exception>
    public IReadOnlyList<Engine.Mount> Mounts(SwarmTask task)
    {
        var mounts = Entries(task).Select((entry, i) => new Engine.Mount
        {
            Type = "bind",
            Source = PathOf(task.Id, i),
            Target = entry.Target,
            ReadOnly = true,
        }).ToList();
        IGrouping<string?, Engine.Mount>? twice = mounts.GroupBy(m => m.Target).FirstOrDefault(g => g.Count() > 1);
        return twice is null ? mounts : throw new TaskRejectedException($"secrets and configs: several have the target {twice.Key}");
    }

    /// <summary>Writes the task's files, and replaces existing ones.</summary>
    /// <exception cref="TaskRejectedException">The node has not received a secret or config, or cannot keep them in memory.</exception>
    public void Write(SwarmTask task, ITaskDependencies dependencies)
    {
        MakeReady();
        Directory.CreateDirectory(Path.Combine(directory, task.Id), OwnerOnly);
        int number = 0;
        foreach (Entry entry in Entries(task))
        {
            Write(PathOf(task.Id, number++), entry, entry.Content(dependencies));
        }
    }

    public void Remove(string taskId)
    {
        try
        {
            Directory.Delete(Path.Combine(directory, taskId), recursive: true);
        }
        catch (DirectoryNotFoundException)
        {
            // The task has no files.
        }
    }

    public void RemoveUnknown(Func<string, bool> isKnown)
    {
        if (!Directory.Exists(directory))
        {
            return;
        }

        foreach (string path in Directory.EnumerateDirectories(directory).Where(p => !isKnown(Path.GetFileName(p))))
        {
            Directory.Delete(path, recursive: true);
        }
    }

    /// <summary>Unmounts the tmpfs if it is empty, so that the state directory can be removed.</summary>
    public void Release()
    {
        lock (_gate)
        {
            if (Directory.Exists(directory) && !Directory.EnumerateFileSystemEntries(directory).Any())
            {
                _ = Unmount(directory, Detach);
                _isReady = false;
            }
        }
    }

    private static void Write(string path, Entry entry, ReadOnlyMemory<byte> content)
    {
        // Replaced and not overwritten, because the old file's mode may forbid writing.
        File.Delete(path);
        using var file = new FileStream(path, new FileStreamOptions
        {
            Mode = FileMode.CreateNew,
            Access = FileAccess.Write,
            UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite,
        });
        file.Write(content.Span);
        file.Flush();
        if (ChangeOwner(path, entry.Uid, entry.Gid) != 0)
        {
            throw new TaskRejectedException($"{entry.Target}: owner {entry.Uid}:{entry.Gid}: {Marshal.GetLastPInvokeErrorMessage()}");
        }

        File.SetUnixFileMode(file.SafeFileHandle, (UnixFileMode)(entry.Mode & GoPermissionBits));
    }

    private static IEnumerable<Entry> Entries(SwarmTask task)
    {
        global::Docker.Swarmkit.V1.ContainerSpec spec = task.Spec.Container;
        foreach (global::Docker.Swarmkit.V1.SecretReference? secret in spec.Secrets)
        {
            yield return Entry.Of(secret.File, $"secret {secret.SecretName}", SecretsTarget, d => d.GetSecret(secret));
        }

        foreach (global::Docker.Swarmkit.V1.ConfigReference? config in spec.Configs)
        {
            yield return Entry.Of(config.File, $"config {config.ConfigName}", "/", d => d.GetConfig(config));
        }
    }

    private string PathOf(string taskId, int number) => Path.Combine(directory, taskId, number.ToString(CultureInfo.InvariantCulture));

    private void MakeReady()
    {
        lock (_gate)
        {
            if (_isReady)
            {
                return;
            }

            Directory.CreateDirectory(directory, OwnerOnly);
            MountEntry? mount = MountTable.Above(directory);
            if (mount is not { Type: "tmpfs" or "ramfs" })
            {
                MountTmpfs();
            }
            else if (mount.Options.Contains("noexec"))
            {
                AllowExecution(isMountPoint: mount.Point == directory);
            }

            _isReady = true;
        }
    }

    private void MountTmpfs()
    {
        if (Mount("tmpfs", directory, "tmpfs", NoSuid | NoDev, "mode=0700,size=256m") != 0)
        {
            throw new TaskRejectedException(
                $"secrets and configs: they must stay in memory, but no tmpfs can be mounted on {directory} "
                + $"({Marshal.GetLastPInvokeErrorMessage()})");
        }
    }

    // A config may be a script, and current engines pass noexec on to the container. Release 0.3.0 mounted the tmpfs with it. Without
    // root these calls fail, which is no reason to reject files that are only read.
    private void AllowExecution(bool isMountPoint)
    {
        int result = isMountPoint ? 0 : Mount(directory, directory, "", Bind, "");
        if (result == 0)
        {
            result = Mount("", directory, "", Remount | Bind | NoSuid | NoDev, "");
        }

        if (result != 0)
        {
            DockerLog.FilesNotExecutable(logger, directory, Marshal.GetLastPInvokeErrorMessage());
        }
    }

    private const nuint NoSuid = 2;
    private const nuint NoDev = 4;
    private const nuint Remount = 32;
    private const nuint Bind = 4096;

    [LibraryImport("libc", EntryPoint = "mount", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Mount(string source, string target, string type, nuint flags, string data);

    private const int Detach = 2;

    [LibraryImport("libc", EntryPoint = "umount2", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Unmount(string target, int flags);

    [LibraryImport("libc", EntryPoint = "chown", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int ChangeOwner(string path, uint uid, uint gid);

    private sealed record Entry(string Target, uint Uid, uint Gid, uint Mode, Func<ITaskDependencies, ReadOnlyMemory<byte>> Content)
    {
        public static Entry Of(FileTarget? file, string what, string directory, Func<ITaskDependencies, ReadOnlyMemory<byte>> content)
        {
            if (file is null || file.Name.Length == 0)
            {
                throw new TaskRejectedException($"{what}: only files are supported as targets, and no file target is set");
            }

            return new Entry(
                Path.GetFullPath(Path.Combine(directory, file.Name)), Id(file.Uid, "uid"), Id(file.Gid, "gid"), file.Mode, content);

            uint Id(string text, string kind) => text.Length == 0 ? 0
                : uint.TryParse(text, CultureInfo.InvariantCulture, out uint id) ? id
                : throw new TaskRejectedException($"{what}: {kind} \"{text}\" is not a number");
        }
    }
}
