using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Compose.Model;
using Skep.Specs;
using Skep.Specs.Labels;
using Skep.Specs.Notations;
using Skep.Specs.Validation;
using MountType = Docker.Swarmkit.V1.Mount.Types.Type;

namespace Skep.Compose.Translation;

/// <summary>The volumes of a stack, and the mounts of its services.</summary>
internal sealed class MountKeys
{
    private const uint WritableByAll = 0b111;

    // Nobody expects a path below these to be created, so a bind of one gets no warning.
    private static readonly string[] SystemDirectories = ["/dev/", "/etc/", "/proc/", "/run/", "/sys/", "/var/run/"];
    private static readonly string[] Recursions = ["enabled", "disabled", "writable", "readonly"];

    private readonly StackDraft _stack;
    private readonly RelativeBinds _relative;
    private readonly Dictionary<string, (string Name, Mount.Types.VolumeOptions Options)> _volumes = [];

    public MountKeys(StackDraft stack, RelativeBinds relative)
    {
        (_stack, _relative) = (stack, relative);
        foreach (Setting keys in stack.Root["volumes"].Entries)
        {
            var options = new Mount.Types.VolumeOptions();
            if (StackDraft.IsExternal(keys))
            {
                keys["external"].Warning(
                    "the volume must exist on the node that gets the tasks; a node that lacks it creates an empty one");
            }
            else
            {
                options.Labels.Add(stack.Labels());
                AddLabels(options, keys["labels"]);
                options.DriverConfig = !keys["driver"].IsSet && !keys["driver_opts"].IsSet ? null : new()
                {
                    Name = keys["driver"].Text ?? "",
                    Options = { keys["driver_opts"].Entries.ToDictionary(static option => option.Key, TemplateEscapes.Of) },
                };
            }
            if (options.DriverConfig?.Options is { } given && given.GetValueOrDefault("o", "").Split(',').Contains("bind"))
            {
                keys["driver_opts"]["device"].Warning("the path must exist on the task's node; its files are not shipped");
            }
            _volumes[keys.Key] = (TemplateEscapes.Of(stack.NameOf(keys), keys), options);
        }
    }

    public void Apply(ServiceDraft service)
    {
        // Each mount of a volume repeats its labels and options.
        long bytes = 0;
        foreach (Setting keys in service["volumes"].Items)
        {
            Mount? mount = Translate(service, keys);
            Add(service, mount, keys);
            if ((bytes += mount?.CalculateSize() ?? 0) > ServiceRules.MaxSpecBytes)
            {
                service["volumes"].Whole().Error($"the mounts exceed {AmountText.Size(ServiceRules.MaxSpecBytes)}; use fewer of them");
                return;
            }
        }
        foreach (Setting item in service["tmpfs"].Items)
        {
            Add(service, item.Parse(text => ParseTmpfs(text, item)), item);
        }
        if (service["shm_size"].Size is { } shm and not 0)
        {
            service.For($"task.container.mounts[{service.Container.Mounts.Count}]", service["shm_size"])
                .Try(() => HostOptions.SetShmSize(service.Spec, shm));
        }
    }

    public static Mount.Types.BindOptions? OptionsOf(Setting bind)
    {
        string? recursion = bind["recursive"].Parse(static text => Scalars.ParseChoice(text, Recursions));
        var options = new Mount.Types.BindOptions
        {
            Propagation = bind["propagation"].Choice<Mount.Types.BindOptions.Types.Propagation>() ?? default,
            Nonrecursive = recursion == "disabled",
            Readonlynonrecursive = recursion == "writable",
            Readonlyforcerecursive = recursion == "readonly",
        };
        return bind["propagation"].IsSet || recursion is not null ? options : null;
    }

    public static void AskToCreate(ServiceDraft service, Mount mount)
    {
        IEnumerable<string> paths = SkepLabels.Requested(service.Spec).CreatedPaths.Append(mount.Source.TrimEnd('/'));
        service.Spec.Annotations.Labels[SkepLabels.BindCreate.Name] = CsvLine.Join(paths.Distinct().Take(HostBinds.MaxPerTask));
    }

    private static void Add(ServiceDraft service, Mount? mount, Setting origin)
    {
        if (mount is not null)
        {
            service.For($"task.container.mounts[{service.Container.Mounts.Count}]", origin);
            service.Container.Mounts.Add(mount);
        }
    }

    private static void AddLabels(Mount.Types.VolumeOptions options, Setting labels)
    {
        foreach (Setting label in labels.Entries.Where(static label => label.Key != StackLabels.Namespace))
        {
            options.Labels[label.Key] = TemplateEscapes.Of(label);
        }
    }

    private static Mount Bind(ServiceDraft service, Mount mount, Setting keys)
    {
        Setting bind = keys["bind"];
        mount.Source = TemplateEscapes.Of(keys["source"]);
        mount.BindOptions = OptionsOf(bind);

        // Engines before API 1.42 would reject a task that asks them to create the path.
        bool mayBeData = !mount.Readonly
            && !SystemDirectories.Any(system => $"{mount.Source}/".StartsWith(system, StringComparison.Ordinal));
        bool asksToCreate = bind["create_host_path"].Flag ?? (bind.Exists && mayBeData);
        if (asksToCreate && HostBinds.MayHaveData(mount))
        {
            AskToCreate(service, mount);
        }
        else if (asksToCreate)
        {
            keys.Warning(
                $"{UserText.Short(mount.Source)} is not created: it must exist on the task's node, and each node has its own data; "
                + "a named volume keeps the tasks with their data");
        }
        return mount;
    }

    // PATH[:OPTION,…], as in docker run --tmpfs. Of the options, an engine's mounts have only the size, the mode and exec.
    private static Mount ParseTmpfs(string text, Setting origin)
    {
        string[] parts = text.Split(':', 2);
        var mount = new Mount { Type = MountType.Tmpfs, Target = TemplateEscapes.Of(parts[0], origin) };
        var options = new Mount.Types.TmpfsOptions();
        bool hasOwner = false;
        foreach (string option in parts is [_, var list] ? list.Split(',', StringSplitOptions.RemoveEmptyEntries) : [])
        {
            switch (option.Split('=', 2))
            {
                case ["size", var size]:
                    options.SizeBytes = ResourceSyntax.ParseSize(size);
                    break;
                case ["mode", var mode]:
                    options.Mode = Octal.TryParse(mode, out uint bits)
                        ? bits
                        : throw new NotationException(UserText.Short(mode), "expected an octal mode, such as 1777");
                    break;
                case ["ro" or "rw"]:
                    mount.Readonly = option == "ro";
                    break;
                case ["exec" or "noexec"]:
                    options.Options = option == "exec" ? option : "";
                    break;
                case ["nosuid" or "nodev" or "defaults"] or ["uid" or "gid", "0"]:
                    break;
                case ["uid" or "gid", _]:
                    hasOwner = true;
                    break;
                default:
                    origin.Warning($"the option {UserText.Short(option)} is ignored: a tmpfs has only size, mode, ro and exec");
                    break;
            }
        }
        if (hasOwner && options.Mode != 0 && (options.Mode & WritableByAll) != WritableByAll)
        {
            origin.Error("uid and gid are not supported, and this mode leaves the tmpfs to root; remove them, and write mode=1777");
        }
        else if (hasOwner)
        {
            origin.Warning("uid and gid are ignored: the tmpfs belongs to root, and all users of the container can write to it");
            options.Mode = options.Mode != 0 ? options.Mode : 0b1_111_111_111;
        }
        mount.TmpfsOptions = options.CalculateSize() > 0 ? options : null;
        return mount;
    }

    private Mount? Translate(ServiceDraft service, Setting keys)
    {
        var mount = new Mount
        {
            Target = TemplateEscapes.Of(keys["target"]),
            Readonly = keys["read_only"].Flag == true,
            Consistency = keys["consistency"].Choice<Mount.Types.Consistency>() ?? default,
        };
        switch (keys["type"].Text)
        {
            case "bind" when keys["source"].Base != PathBase.None:
                return _relative.Translate(service, keys, mount);
            case "bind":
                return Bind(service, mount, keys);
            case "volume":
                // The short syntax puts z and Z there. The engine labels its volumes anyway.
                keys["bind"]["selinux"].Whole();
                return Volume(mount, keys);
            case "tmpfs":
                mount.Type = MountType.Tmpfs;
                mount.TmpfsOptions = !keys["tmpfs"].IsSet ? null
                    : new() { SizeBytes = keys["tmpfs"]["size"].Size ?? 0, Mode = keys["tmpfs"]["mode"].Mode ?? 0 };
                return mount;
            default:
                keys.Whole().Error($"the type {UserText.Short(keys["type"].Text ?? "")} is not supported: expected volume, bind or tmpfs");
                return null;
        }
    }

    private Mount Volume(Mount mount, Setting keys)
    {
        mount.Type = MountType.Volume;
        Mount.Types.VolumeOptions options = new();
        if (keys["source"].Text is { Length: > 0 } source)
        {
            (mount.Source, options) = _volumes.GetValueOrDefault(source, (source, options));
            options = options.Clone();
        }
        else
        {
            keys.Warning($"each new task gets an empty volume at {UserText.Short(mount.Target)}; to keep the data, name the volume");
        }
        options.Nocopy = keys["volume"]["nocopy"].Flag == true;
        options.Subpath = keys["volume"]["subpath"].Text ?? "";
        AddLabels(options, keys["volume"]["labels"]);
        mount.VolumeOptions = mount.Source.Length > 0 || options.CalculateSize() > 0 ? options : null;
        return mount;
    }
}
