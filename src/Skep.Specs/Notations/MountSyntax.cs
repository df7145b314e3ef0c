using Docker.Swarmkit.V1;
using Skep.Api;

namespace Skep.Specs.Notations;

/// <summary>Mounts, in Docker's long form and in SwarmKit's short forms.</summary>
public static class MountSyntax
{
    private static readonly string[] Keys =
    [
        "type", "source", "src", "target", "destination", "dst", "readonly", "ro", "consistency",
        "bind-propagation", "bind-nonrecursive", "bind-create-src",
        "volume-nocopy", "volume-label", "volume-driver", "volume-opt", "volume-subpath", "tmpfs-size", "tmpfs-mode",
    ];

    /// <summary>Parses the long form: <c>type=bind,source=/srv,target=/data,readonly</c>.</summary>
    public static Mount Parse(string text)
    {
        List<KeyValuePair<string, string>> fields = LongForm.TryRead(text, Keys)
            ?? throw new NotationException(text, "expected fields such as type=volume,source=data,target=/data");
        var mount = new Mount { Type = Mount.Types.Type.Volume };
        foreach ((string key, string value) in fields)
        {
            Set(mount, key, value, text);
        }
        if (mount.Target.Length == 0)
        {
            throw new NotationException(text, "target= is missing");
        }
        string type = WireNames.Of(mount.Type).ToLowerInvariant();
        string? foreign = fields.Select(f => f.Key).FirstOrDefault(k => k.Split('-', 2) is [var kind, _] && kind != type);
        return foreign is null ? mount : throw new NotationException(text, $"{foreign} does not apply to a mount of type {type}");
    }

    /// <summary>Parses <c>source:target[:ro|rw]</c>.</summary>
    public static Mount ParseShort(string text, Mount.Types.Type type)
    {
        string[] parts = text.Split(':');
        bool valid = parts.Length is 2 or 3 && parts[0].Length > 0 && parts[1].Length > 0
            && (parts.Length == 2 || parts[2] is "ro" or "rw");
        if (valid && type == Mount.Types.Type.Volume && parts[0][0] == '/')
        {
            throw new NotationException(text, $"the source of a volume is its name; to mount a directory of the node, use --bind {text}");
        }
        return valid
            ? new Mount { Type = type, Source = parts[0], Target = parts[1], Readonly = parts.Length == 3 && parts[2] == "ro" }
            : throw new NotationException(text, "expected source:target[:ro|rw]");
    }

    /// <summary>Parses <c>/target[:options]</c>.</summary>
    public static Mount ParseTmpfs(string text)
    {
        string[] parts = text.Split(':');
        if (parts.Length > 2 || !parts[0].StartsWith('/') || parts[0].Contains(','))
        {
            throw new NotationException(
                text,
                parts[0].Contains(',') ? "expected /target[:options]; repeat the flag for each mount" : "expected /target[:options]");
        }
        var mount = new Mount { Type = Mount.Types.Type.Tmpfs, Target = parts[0] };
        if (parts.Length == 1)
        {
            return mount;
        }
        mount.TmpfsOptions = new();
        foreach (string option in parts[1].Split(','))
        {
            string[] pair = option.Split('=', 2);
            switch (pair[0])
            {
                case "size" when pair.Length == 2 && ByteSizes.TryParse(pair[1], out long bytes):
                    mount.TmpfsOptions.SizeBytes = bytes;
                    break;
                case "mode" when pair.Length == 2 && Octal.TryParse(pair[1], out uint mode):
                    mount.TmpfsOptions.Mode = mode;
                    break;
                case "ro" or "rw":
                    mount.Readonly = pair[0] == "ro";
                    break;
                case "exec" or "noexec":
                    mount.TmpfsOptions.Options = pair[0];
                    break;
                default:
                    throw new NotationException(text, $"\"{option}\" is not one of size=…, mode=…, ro, rw, exec, noexec");
            }
        }
        return mount;
    }

    /// <summary>Formats a mount in the long form.</summary>
    public static string Format(Mount mount) => LongForm.Format(
    [
        ("type", Scalars.Keyword(mount.Type)),
        ("source", mount.Source),
        ("target", mount.Target),
        ("readonly", mount.Readonly ? "true" : null),
        ("consistency", mount.Consistency == default ? null : Scalars.Keyword(mount.Consistency)),
        ("bind-propagation", mount.BindOptions is { } bind ? Scalars.Keyword(bind.Propagation) : null),
        ("bind-nonrecursive", mount.BindOptions is { Nonrecursive: true } ? "true" : null),
        ("bind-create-src", mount.BindOptions is { Createmountpoint: true } ? "true" : null),
        ("volume-nocopy", mount.VolumeOptions is { Nocopy: true } ? "true" : null),
        ("volume-subpath", mount.VolumeOptions?.Subpath),
        ("volume-driver", mount.VolumeOptions?.DriverConfig?.Name),
        .. PairList.Format(mount.VolumeOptions?.Labels).Select(label => ("volume-label", label)),
        .. PairList.Format(mount.VolumeOptions?.DriverConfig?.Options).Select(option => ("volume-opt", option)),
        ("tmpfs-size", ResourceSyntax.FormatSize(mount.TmpfsOptions?.SizeBytes ?? 0)),
        ("tmpfs-mode", mount.TmpfsOptions is { Mode: > 0 } tmpfs ? Octal.Format(tmpfs.Mode) : null),
    ]);

    private static void Set(Mount mount, string key, string value, string text)
    {
        switch (key)
        {
            case "type":
                mount.Type = Word<Mount.Types.Type>(value, key, text);
                break;
            case "source" or "src":
                mount.Source = value;
                break;
            case "target" or "destination" or "dst":
                mount.Target = value;
                break;
            case "readonly" or "ro":
                mount.Readonly = Boolean(value, key, text);
                break;
            case "consistency":
                mount.Consistency = Word<Mount.Types.Consistency>(value, key, text);
                break;
            case "bind-propagation":
                (mount.BindOptions ??= new()).Propagation = Word<Mount.Types.BindOptions.Types.Propagation>(value, key, text);
                break;
            case "bind-nonrecursive":
                (mount.BindOptions ??= new()).Nonrecursive = Boolean(value, key, text);
                break;
            case "bind-create-src":
                (mount.BindOptions ??= new()).Createmountpoint = Boolean(value, key, text);
                break;
            case "volume-nocopy":
                (mount.VolumeOptions ??= new()).Nocopy = Boolean(value, key, text);
                break;
            case "volume-subpath":
                (mount.VolumeOptions ??= new()).Subpath = value;
                break;
            case "volume-driver":
                ((mount.VolumeOptions ??= new()).DriverConfig ??= new()).Name = value;
                break;
            case "volume-label":
                (mount.VolumeOptions ??= new()).Labels[PairList.NameOf(value)] = PairList.ValueOf(value);
                break;
            case "volume-opt":
                ((mount.VolumeOptions ??= new()).DriverConfig ??= new()).Options[PairList.NameOf(value)] = PairList.ValueOf(value);
                break;
            case "tmpfs-size":
                (mount.TmpfsOptions ??= new()).SizeBytes = ByteSizes.TryParse(value, out long bytes)
                    ? bytes
                    : throw new NotationException(text, $"\"{value}\" is not a size such as 64m");
                break;
            default:
                (mount.TmpfsOptions ??= new()).Mode = Octal.TryParse(value, out uint mode)
                    ? mode
                    : throw new NotationException(text, $"\"{value}\" is not a mode such as 1770");
                break;
        }
    }

    // A field without a value means true.
    private static bool Boolean(string value, string key, string text) => value.ToLowerInvariant() switch
    {
        "" or "1" or "true" => true,
        "0" or "false" => false,
        _ => throw new NotationException(text, $"{key} is true or false, not \"{value}\""),
    };

    private static T Word<T>(string value, string key, string text)
        where T : struct, Enum =>
        WireNames.TryParse(value, out T word) ? word : throw new NotationException(text, $"\"{value}\" is not a known {key}");
}
