using System.Text;
using Docker.Swarmkit.V1;
using Google.Protobuf;
using Skep.Api;
using Skep.Specs;
using Skep.Specs.Labels;
using Skep.Specs.Notations;
using Skep.Specs.Stacks;

namespace Skep.Compose.Translation;

/// <summary>The secrets and configs of a stack, and the references of its services.</summary>
internal sealed class DataObjects
{
    public const string Secret = "secret", Config = "config";

    /// <summary>The largest config that managers store.</summary>
    public const int MaxConfigBytes = (1000 * 1024) - 1;

    /// <summary>The limit for the data of all secrets and configs, which one request must carry.</summary>
    public const int MaxTotalBytes = 3 * 1024 * 1024;

    private const int MaxSecretBytes = (500 * 1024) - 1;
    private const uint DefaultMode = 0b100_100_100;
    private const string TemplateDriver = "golang";

    // Managers refuse empty data, so an empty file is a template that expands to nothing.
    private static readonly ByteString EmptyTemplate = ByteString.CopyFromUtf8("{{/* an empty file */}}");

    private readonly StackDraft _stack;
    private readonly Dictionary<(string Kind, string Key), string> _names = [];
    private readonly HashSet<string> _shipped = [];

    // Their content has a generated value, and any viewer can read a config.
    private readonly HashSet<string> _configsAsSecrets = [];
    private long _totalBytes;

    public DataObjects(StackDraft stack)
    {
        _stack = stack;
        foreach (string kind in new[] { Secret, Config })
        {
            HashSet<string?> used =
                [.. stack.Services.Values.SelectMany(s => s[kind + "s"].Items, static (_, item) => item["source"].Text)];
            used.UnionWith(kind == Secret ? stack.Services.Values.Select(LabelKeys.CertificateOf) : []);
            foreach (Setting keys in stack.Root[kind + "s"].Entries)
            {
                string name = _names[(kind, keys.Key)] = stack.NameOf(keys);
                if (!used.Contains(keys.Key) && !IsExported(keys))
                {
                    // Only a build uses it, so it must not reach the cluster.
                    keys.Whole();
                }
                else if (!StackDraft.IsExternal(keys))
                {
                    string? driver = keys["template_driver"].Parse(static text => Scalars.ParseChoice(text, [TemplateDriver]));
                    byte[]? data = DataOf(kind, keys);
                    bool isSecret = kind == Secret || SecretValues.NamesIn(data).Any(stack.IsGenerated);
                    _configsAsSecrets.UnionWith(isSecret && kind == Config ? [name] : []);
                    Add(isSecret ? Secret : Config, new() { Name = name, Labels = { stack.Labels(keys["labels"]) } }, data, driver, keys);
                }
            }
        }
    }

    public void Attach(ServiceDraft service)
    {
        foreach ((string name, FileTarget file) in References(service, Secret))
        {
            service.Container.Secrets.Add(new SecretReference { SecretId = name, SecretName = name, File = file });
        }
        foreach ((string name, FileTarget file) in References(service, Config))
        {
            if (_configsAsSecrets.Contains(name))
            {
                file.Name = Path.Combine("/", file.Name);
                service.Container.Secrets.Add(new SecretReference { SecretId = name, SecretName = name, File = file });
                continue;
            }
            service.Container.Configs.Add(new ConfigReference { ConfigId = name, ConfigName = name, File = file });
        }
        if (LabelKeys.CertificateOf(service) is { } key && _names.TryGetValue((Secret, key), out string? certificate))
        {
            service.Spec.Annotations.Labels[SkepLabels.RouteCertificate.Name] = certificate;
        }
    }

    /// <summary>Gives a service a local file as a config. All services share the config of one file.</summary>
    public void Ship(ServiceDraft service, string path, FileTarget target, Setting origin)
    {
        string name = _stack.NameOfBind(path, origin);
        if (_shipped.Add(name))
        {
            Add(Config, new() { Name = name, Labels = { _stack.Labels() } }, Read(path, MaxConfigBytes, origin), driver: null, origin);
        }
        service.For($"task.container.configs[{service.Container.Configs.Count}]", origin);
        service.Container.Configs.Add(new ConfigReference { ConfigId = name, ConfigName = name, File = target });
    }

    /// <summary>Adds the secret that has nothing but a generated value, and returns its name.</summary>
    public string AddValue(string variable, Setting origin)
    {
        string name = _stack.GeneratedName($"value {variable}");
        byte[] data = Encoding.UTF8.GetBytes(SecretValues.ReferenceTo(variable));
        Add(Secret, new() { Name = name, Labels = { _stack.Labels() } }, data, driver: null, origin);
        return name;
    }

    private static bool IsExported(Setting keys) => keys["labels"].Pairs.GetValueOrDefault(StackLabels.Exported) == "true";

    private static string Owner(Setting id) => id.Parse(static text => text.All(char.IsAsciiDigit)
        ? text
        : throw new NotationException(UserText.Short(text), "expected a numeric ID, such as 1000")) ?? "0";

    private IEnumerable<(string Name, FileTarget File)> References(ServiceDraft service, string kind) =>
        service.For($"task.container.{kind}s", service[kind + "s"]).Items.Select(keys =>
        {
            // Docker's command line writes the default target without its directory.
            string source = keys["source"].Text ?? "";
            string? target = keys["target"].Text;
            return (Name: _names.GetValueOrDefault((kind, source), source), File: new FileTarget
            {
                Name = string.IsNullOrEmpty(target) || (kind == Secret && target == $"/run/secrets/{source}") ? source : target,
                Uid = Owner(keys["uid"]),
                Gid = Owner(keys["gid"]),
                Mode = keys["mode"].Mode ?? DefaultMode,
            });
        }).OrderBy(static reference => reference.Name, StringComparer.Ordinal);

    private byte[]? DataOf(string kind, Setting keys)
    {
        int maxBytes = kind == Secret ? MaxSecretBytes : MaxConfigBytes;
        if (keys["file"] is { IsSet: true, Text: { } path } file)
        {
            return Read(path, maxBytes, file);
        }
        if (keys["environment"] is not { IsSet: true, Text: { } variable } environment)
        {
            return Encode(keys["content"].Text ?? "", maxBytes, keys["content"]);
        }
        _stack.Project.Used.VariableNames.Add(variable);
        if (_stack.Project.Variables.TryGetValue(variable, out string? value))
        {
            return Encode(value, maxBytes, environment);
        }
        environment.Error($"the variable {UserText.Short(variable)} is not set; set it in the environment or in .env");
        return null;
    }

    // Any number of objects can name the same variable, so those that are refused also count toward the total.
    private byte[]? Encode(string text, int maxBytes, Setting origin)
    {
        if (_totalBytes > MaxTotalBytes)
        {
            return null;
        }
        int size = Encoding.UTF8.GetByteCount(text);
        if (size <= maxBytes)
        {
            return Encoding.UTF8.GetBytes(text);
        }
        _totalBytes += size;
        origin.Error($"the data has {size} bytes: expected less than {(maxBytes + 1) / 1024} KiB; put large files into an image");
        return null;
    }

    private byte[]? Read(string path, int maxBytes, Setting origin) =>
        _totalBytes > MaxTotalBytes ? null : _stack.Read(path, maxBytes, origin);

    private void Add(string kind, Annotations annotations, byte[]? data, string? driver, Setting origin)
    {
        if (data is null || _totalBytes > MaxTotalBytes)
        {
            return;
        }
        if ((_totalBytes += data.Length) > MaxTotalBytes)
        {
            origin.Error(
                $"the stack's secrets and configs exceed {AmountText.Size(MaxTotalBytes)} in total; put large files into an image");
        }
        if (!_stack.Declare(kind, annotations.Name, origin))
        {
            return;
        }
        ByteString stored = data.Length == 0 ? EmptyTemplate : ByteString.CopyFrom(data);
        Driver? templating = data.Length == 0 || driver is not null ? new() { Name = TemplateDriver } : null;
        if (kind == Secret)
        {
            _stack.Spec.Secrets.Add(new SecretSpec { Annotations = annotations, Data = stored, Templating = templating });
        }
        else
        {
            _stack.Spec.Configs.Add(new ConfigSpec { Annotations = annotations, Data = stored, Templating = templating });
        }
    }
}
