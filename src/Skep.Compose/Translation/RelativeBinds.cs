using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Compose.Files;
using Skep.Specs;
using Skep.Specs.Stacks;

namespace Skep.Compose.Translation;

/// <summary>
/// Bind mounts of paths next to the compose file, which the nodes do not have. Those with data are <see cref="ProjectDirectories"/>.
/// Other files become configs, and a missing or empty directory becomes a named volume.
/// </summary>
internal sealed class RelativeBinds(StackDraft stack, DataObjects data)
{
    /// <summary>The maximum number of files and subdirectories in a directory that is shipped.</summary>
    public const int MaxEntries = 100;

    /// <summary>The maximum size of the files in a directory that is shipped.</summary>
    public const int MaxDirectoryBytes = 1024 * 1024;

    private const uint PermissionBits = SourceRules.PermissionBits, ReadableByAll = 0b100, DirectoryMode = 0b111_101_101;
    private const string UseVolume = "for data that the service writes, use a named volume, or an absolute path that exists on the nodes";

    // They only keep an empty directory in version control.
    private static readonly string[] Placeholders = [".gitkeep", ".keep", ".gitignore"];

    private readonly SortedDictionary<string, Setting> _volumes = new(StringComparer.Ordinal);
    private ProjectDirectories? _directories;

    public static string PathOf(Setting keys) => Path.TrimEndingDirectorySeparator(keys["source"].Text!);

    public static bool IsEmpty(IComposeFiles files, string directory) => files.List(directory).All(Placeholders.Contains);

    /// <summary>Lets paths with data be bound or copied. Without it, they are errors.</summary>
    public void Decide(DirectoryFacts facts) => _directories = new(stack, facts, CanShip);

    /// <summary>Adds the configs of a bind to the service, and returns the mount that replaces it, if any.</summary>
    /// <param name="mount">The bind's target and whether it is read-only.</param>
    public Mount? Translate(ServiceDraft service, Setting keys, Mount mount)
    {
        string path = PathOf(keys), target = keys["target"].Text ?? "";
        bool mayBeMissing = keys["bind"]["create_host_path"].Flag != false;

        if (target.StartsWith('/') && _directories?.TryMount(service, path, keys, mount) == true)
        {
            return Complete(path, keys, mount);
        }

        // No path of the host is mounted, so none needs a label.
        keys["bind"]["selinux"].Whole();
        try
        {
            FileEntry entry = stack.Files.Stat(path);
            switch (entry.Kind)
            {
                case var _ when !target.StartsWith('/'):
                    keys.Error($"the target {UserText.Quote(UserText.Short(target))} is not an absolute path");
                    return null;
                case FileKind.Missing when path.Contains('\\', StringComparison.Ordinal):
                    keys.Error($"{stack.Show(path)} does not exist; separate the parts of the path with / instead of \\");
                    return null;
                case FileKind.Missing when !mayBeMissing || (LooksLikeFile(path) && LooksLikeFile(target)):
                    keys.Error(
                        $"{stack.Show(path)} does not exist; create the file to ship it as a config, or create an empty directory to "
                        + "get a named volume");
                    return null;
                case FileKind.Missing:
                case FileKind.Directory when IsEmpty(stack.Files, path):
                    return Volume(path, keys, mount);
                case FileKind.Directory when !mount.Readonly:
                    return Refuse(keys, path, "is a writable directory with files",
                        "an administrator can bind or copy it with Skep 0.4, and once it is copied, others deploy without the directory; "
                        + "to ship its files as configs, add :ro");
                case FileKind.Directory:
                    return ShipDirectory(service, keys, path, mount);
                case FileKind.File when entry.SizeBytes > DataObjects.MaxConfigBytes:
                    return Refuse(keys, path, "is too large for a config", "ship less than 1000 KiB, or put the file into the image");
                case FileKind.File when entry.SizeBytes == 0 && !mount.Readonly:
                    return Refuse(keys, path, "is an empty, writable file", "to ship it as a config, add :ro");
                case FileKind.File:
                    Ship(service, keys, path, target, entry);
                    if (!mount.Readonly)
                    {
                        keys.Warning(
                            $"{stack.Show(path)} is shipped as a config, so the service cannot write to it; add :ro to confirm that");
                    }
                    return null;
                default:
                    return Refuse(keys, path, "is a socket, pipe or device", "only files and directories are shipped as configs");
            }
        }
        catch (IOException e)
        {
            keys.Error($"cannot read {stack.Show(path)}: {e.Message}; for a file, declare a config with content; {UseVolume}");
            return null;
        }
    }

    /// <inheritdoc cref="ProjectDirectories.ConstrainSharers"/>
    public void ConstrainSharers() => _directories?.ConstrainSharers();

    /// <summary>Reports directories that were inside each other, and are separate volumes.</summary>
    public void ReportNestedVolumes()
    {
        foreach ((string path, Setting keys) in _volumes)
        {
            if (Parents(path).FirstOrDefault(_volumes.ContainsKey) is { } outer)
            {
                keys.Warning(
                    $"{stack.Show(path)} and {stack.Show(outer)} become separate volumes, so the files of one are not in the other");
            }
        }
    }

    public static IEnumerable<string> Parents(string path)
    {
        for (string? parent = Path.GetDirectoryName(path); !string.IsNullOrEmpty(parent); parent = Path.GetDirectoryName(parent))
        {
            yield return parent;
        }
    }

    // Such as nginx.conf, Caddyfile or .env, but not conf.d, .ssh or 1.2. An empty volume in the place of a file would break the service.
    private static bool LooksLikeFile(string path) => Path.GetFileName(path) switch
    {
        ".env" => true,
        [>= 'A' and <= 'Z', .., 'f', 'i', 'l', 'e'] => true,
        var name => name.LastIndexOf('.') is > 0 and var dot && name[(dot + 1)..] is [>= 'a' and <= 'z', _, ..] and { Length: <= 10 },
    };

    private Mount Complete(string path, Setting keys, Mount mount)
    {
        if (mount.Type == Mount.Types.Type.Bind)
        {
            mount.BindOptions = MountKeys.OptionsOf(keys["bind"]);
            return mount;
        }
        keys["bind"]["selinux"].Whole();
        NoteVolume(path, keys, mount.Source);
        return mount;
    }

    private void NoteVolume(string path, Setting keys, string volume)
    {
        _volumes.TryAdd(path, keys);
        if (!stack.Spec.DirectoryVolumes.Contains(volume))
        {
            stack.Spec.DirectoryVolumes.Add(volume);
        }
        stack.Project.Used.VolumePaths.Add(path);
    }

    private Mount? Refuse(Setting keys, string path, string problem, string advice)
    {
        string bind = _directories is null ? "" : "; or run the command on a node, which then binds the path";
        keys.Error($"{stack.Show(path)} {problem}, and the nodes do not have this path; {advice}; {UseVolume}{bind}");
        return null;
    }

    private Mount Volume(string path, Setting keys, Mount mount)
    {
        mount.Type = Mount.Types.Type.Volume;
        mount.Source = stack.NameOfBind(path, keys);
        mount.VolumeOptions = new() { Labels = { stack.Labels() } };
        NoteVolume(path, keys, mount.Source);
        if (!stack.Project.KnownVolumes.Contains(path))
        {
            // Only the managers' facts say that the volume is new.
            keys.Warning(_directories is null
                ? $"{stack.Show(path)} has no files here, so it stands for the named volume {mount.Source}, which keeps its data if it "
                    + "exists, and otherwise starts empty"
                : $"{stack.Show(path)} has no files, so it becomes the named volume {mount.Source} on the task's node");
        }
        return mount;
    }

    private bool CanShip(string path, bool isReadOnly)
    {
        FileEntry entry = stack.Files.Stat(path);
        return entry.Kind switch
        {
            FileKind.File => entry.SizeBytes <= DataObjects.MaxConfigBytes && (entry.SizeBytes > 0 || isReadOnly),
            FileKind.Directory => isReadOnly && ListForShipping(path) is not null,
            _ => false,
        };
    }

    // Null beyond the limits.
    private SortedDictionary<string, FileEntry>? ListForShipping(string path)
    {
        var files = new SortedDictionary<string, FileEntry>(StringComparer.Ordinal);
        var directories = new Queue<string>([""]);
        (int entries, long bytes) = (0, 0);
        while (directories.TryDequeue(out string? directory))
        {
            foreach (string name in stack.Files.List(Path.Join(path, directory)).Select(name => Path.Join(directory, name)))
            {
                FileEntry entry = stack.Files.Stat(Path.Join(path, name));
                bytes += entry.Kind == FileKind.File ? entry.SizeBytes : 0;

                // The limit also ends a cycle of symbolic links.
                if (++entries > MaxEntries || bytes > MaxDirectoryBytes)
                {
                    return null;
                }
                if (entry.Kind == FileKind.Directory)
                {
                    directories.Enqueue(name);
                }
                else
                {
                    files[name] = entry;
                }
            }
        }
        return files;
    }

    private Mount? ShipDirectory(ServiceDraft service, Setting keys, string path, Mount mount)
    {
        if (ListForShipping(path) is not { } files)
        {
            return Refuse(
                keys, path, "is too large to ship as configs",
                $"ship at most {MaxEntries} files and directories with {AmountText.Size(MaxDirectoryBytes)}, or put them into the image");
        }
        if (Parents(path).FirstOrDefault(parent => _directories?.IsCopied(parent) == true) is { } copied)
        {
            keys.Warning($"{stack.Show(path)} is shipped as configs, so it does not show what services write to {stack.Show(copied)}");
        }

        // A mount further down hides the files at its target.
        string target = Path.TrimEndingDirectorySeparator(keys["target"].Text!);
        HashSet<string> others =
            [.. service["volumes"].Items.Select(static other => Path.TrimEndingDirectorySeparator(other["target"].Text ?? ""))];
        foreach ((string name, FileEntry entry) in files)
        {
            if (entry.Kind != FileKind.File)
            {
                keys.Warning($"{stack.Show(Path.Join(path, name))} is left out: it is not a regular file");
            }
            else if (!Parents(name).Append(name).Any(part => others.Contains(Path.Join(target, part))))
            {
                Ship(service, keys, Path.Join(path, name), Path.Join(target, name), entry);
            }
        }

        // Like the bind, this hides what the image has in the directory. The configs are mounted into it.
        mount.Type = Mount.Types.Type.Tmpfs;
        mount.TmpfsOptions = new() { Mode = DirectoryMode };
        return mount;
    }

    private void Ship(ServiceDraft service, Setting keys, string path, string target, FileEntry entry)
    {
        var file = new FileTarget { Name = target, Uid = "0", Gid = "0", Mode = entry.Mode & PermissionBits };
        if ((entry.Mode & ReadableByAll) == 0)
        {
            string[] user = service.Container.User.Split(':', 2);
            (file.Uid, file.Gid) = (Numeric(user[0]), Numeric(user.Length > 1 ? user[1] : ""));
            keys.Warning($"{stack.Show(path)} is private: in the container it belongs to user {file.Uid}, but users of the cluster can "
                + "read configs; declare it as a secret if it is one. If the image runs as another user, give its number in the key user");
        }
        data.Ship(service, path, file, keys);

        static string Numeric(string id) => id.Length > 0 && id.All(char.IsAsciiDigit) ? id : "0";
    }
}
