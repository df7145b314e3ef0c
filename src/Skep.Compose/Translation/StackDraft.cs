using System.Security.Cryptography;
using System.Text;
using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Compose.Files;
using Skep.Compose.Model;
using Skep.Specs;
using Skep.Specs.Stacks;
using Skep.Specs.Validation;
using Skep.V1;

namespace Skep.Compose.Translation;

/// <summary>A stack during its translation.</summary>
internal sealed class StackDraft(ComposeProject project, IComposeFiles files, Problems problems)
{
    // Leaves space for the number that the manager appends when a config's data changes.
    private const int MaxGeneratedNameLength = 56;
    private const int HashLength = 8;

    private readonly Dictionary<string, Setting> _origins = [];

    public ComposeProject Project => project;

    public IComposeFiles Files => files;

    public Setting Root { get; } = new(project.Root, problems);

    public StackSpec Spec { get; } = new() { Name = project.Name };

    public int HostOptionCount { get; set; }

    /// <summary>By their keys in the file.</summary>
    public SortedDictionary<string, ServiceDraft> Services { get; } = new(StringComparer.Ordinal);

    /// <summary>The cluster's name of a network, volume, secret or config.</summary>
    public string NameOf(Setting declaration) => declaration["name"].Text
        ?? (declaration["external"].Flag == true ? declaration.Key : $"{project.Name}_{declaration.Key}");

    /// <summary>Whether an object exists already. If so, it reports the keys that describe a new one.</summary>
    public static bool IsExternal(Setting declaration)
    {
        if (declaration["external"].Flag != true)
        {
            return false;
        }
        _ = declaration["name"];

        // The reader has reported the driver of a network or volume.
        foreach (Setting key in declaration.Unread().Where(static key => key.IsSet
            && key.Pattern.Split('.') is not ["networks" or "volumes", _, "driver" or "driver_opts"]))
        {
            key.Warning("ignored: an external object is used as it is");
        }
        declaration.Whole();
        return true;
    }

    /// <summary>Whether the leader generates the value of a variable.</summary>
    public bool IsGenerated(string variable) => project.Used.GeneratedValues.Exists(value => value.Name == variable);

    /// <summary>The cluster's name of a service.</summary>
    public string ServiceNameOf(string key) => StackServiceNames.Of(project.Name, key);

    /// <summary>A valid, stable name for an object that the file does not declare. Different subjects get different names.</summary>
    public string GeneratedName(string subject)
    {
        string hash = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{project.Name}/{subject}")))[..HashLength];
        string plain = string.Concat(subject.Select(static c => char.IsAsciiLetterOrDigit(c) ? c : ' '));
        string words = $"{project.Name}_{string.Join('-', plain.Split(' ', StringSplitOptions.RemoveEmptyEntries))}";
        return $"{words[..Math.Min(words.Length, MaxGeneratedNameLength - HashLength - 1)]}-{hash}";
    }

    /// <summary>The name of the volume or config for a path of a relative bind. It is the same in every checkout.</summary>
    public string NameOfBind(string path, Setting mount)
    {
        string relative = Relative(path);
        return GeneratedName(mount["source"].Base == PathBase.Fixed && relative.Split('/')[0] == ".." ? path : relative);
    }

    /// <summary>The labels of an object, with the stack's own.</summary>
    public Dictionary<string, string> Labels(Setting? labels = null) =>
        new(labels?.Pairs ?? []) { [StackLabels.Namespace] = project.Name };

    /// <summary>A path relative to the project's directory.</summary>
    public string Relative(string path) => Path.GetRelativePath(project.Directory, path.Replace('\0', '?'));

    /// <summary>A path as messages show it.</summary>
    public string Show(string path) => UserText.Short(Relative(path) switch
    {
        var outside when $"{outside}/".StartsWith("../../", StringComparison.Ordinal) => path,
        var near when near.Split('/')[0] is "." or ".." => near,
        var inside => $"./{inside}",
    });

    /// <summary>Reads a file that a value names; null after an error.</summary>
    public byte[]? Read(string path, int maxBytes, Setting origin)
    {
        try
        {
            byte[] bytes = files.Read(path, maxBytes);
            project.Used.Files[path] = bytes;
            return bytes;
        }
        catch (IOException e)
        {
            origin.Error($"cannot read {Show(path)}: {e.Message}");
            return null;
        }
    }

    /// <summary>Records where an object was declared. It reports a name that is taken, and then returns false.</summary>
    public bool Declare(string kind, string name, Setting origin)
    {
        string key = StackLocations.KeyOf(kind, name, "");
        if (!_origins.TryAdd(key, origin))
        {
            origin.Error($"the {kind} at {_origins[key].At} has the same name, {UserText.Short(name)}; rename one of them");
            return false;
        }
        Spec.Locations[key] = origin.At.ToString();
        return true;
    }

    /// <summary>Records where a field of an object was written, unless the value is absent.</summary>
    public void Locate(string kind, string name, string field, Setting origin)
    {
        string key = StackLocations.KeyOf(kind, name, field);
        if (origin.Exists && _origins.TryAdd(key, origin))
        {
            Spec.Locations[key] = origin.At.ToString();
        }
    }

    /// <summary>Reports the errors that a manager would find in an object, each at its line.</summary>
    public void Report(string kind, Annotations annotations, SpecErrors errors)
    {
        foreach (SpecProblem error in errors.All)
        {
            Setting origin = StackLocations.KeysOf(kind, annotations.Name, error.Field).Select(_origins.GetValueOrDefault).First(
                static found => found is not null)!;
            origin.Error(error.Field == "annotations.name"
                ? $"the {kind} would be named {UserText.Quote(UserText.Short(annotations.Name))} ({annotations.Name.Length} "
                    + $"characters): {error.Message}; rename it or the stack"
                : error.Message);
        }
    }
}
