using System.Text.Json;
using System.Text.RegularExpressions;
using Skep.Compose.Model;
using Skep.Compose.Reading;
using Skep.Compose.Schema;
using Skep.Compose.Syntax;
using Skep.Specs;
using Skep.Specs.Labels;
using Skep.V1;
using File = Skep.V1.StackSource.Types.File;

namespace Skep.Compose.Catalog;

/// <summary>
/// Converts a template of Dokploy to a package. Its domains become routes, its files configs, and a port without a number on the host is
/// not published. Source of the format: the README of Dokploy/templates.
/// </summary>
internal sealed partial class DokployTemplate
{
    public const string SettingsFile = "template.toml", MetaFile = "meta.json";

    private const string ComposeFile = "docker-compose.yml", InstructionsFile = "instructions.md";
    private const string EnvironmentFile = "environment.env";
    private const string ProxyNetwork = "dokploy-network";
    private const int MaxFiles = 200;

    private readonly MapNode _settings;
    private readonly DokployInputs _inputs;

    // By their paths, which begin with "files/".
    private readonly Dictionary<string, string> _contents = [];
    private readonly Dictionary<string, ComposeNode> _configs = [];

    private DokployTemplate(MapNode settings)
    {
        (_settings, _inputs) = (settings, new(settings));
        foreach (ComposeNode mount in settings.Get("config").Get("mounts").Items())
        {
            if (mount.Text("filePath") is { } path && mount.Text("content") is { } content)
            {
                _contents[Paths.Clean($"files/{path}")] = _inputs.Convert(content, "file");
            }
        }
    }

    /// <summary>The names of the files that belong to a template.</summary>
    public static IReadOnlyList<string> Files { get; } = [SettingsFile, MetaFile, ComposeFile, InstructionsFile];

    private Location At => _settings.At;

    /// <exception cref="FatalException">Its description is invalid.</exception>
    public static CatalogEntry Describe(string directory, File? meta)
    {
        var entry = new CatalogEntry { Name = Path.GetFileName(directory.TrimEnd('/')), IsUntested = true };
        try
        {
            using var json = JsonDocument.Parse(meta is null ? "{}" : TextOf(meta));
            (entry.Version, entry.Description) = (Get("version")?.ToString() ?? "", Get("description")?.ToString() ?? "");
            entry.Tags.Add(Get("tags")?.EnumerateArray().Select(static tag => tag.ToString()) ?? []);
            return entry;

            JsonElement? Get(string key) => json.RootElement.TryGetProperty(key, out JsonElement value) ? value : null;
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            throw new FatalException(new(MetaFile, 0), "expected a JSON object with version, description and tags");
        }
    }

    /// <exception cref="FatalException">The template is invalid.</exception>
    public static List<File> Convert(CatalogEntry entry, List<File> files)
    {
        var template = new DokployTemplate(TomlReader.Read(TextOf(Require(SettingsFile)), SettingsFile));
        MapNode original = Package.DocumentsOf(Require(ComposeFile)) is [var only]
            ? (MapNode)only.WithoutTags()!
            : throw new FatalException(new(ComposeFile, 0), "expected one mapping with the key \"services\"");

        // The second document is merged into the first, whichever syntax that has used.
        string converted = ComposeWriter.Yaml(template.Convert(original));
        string additions = ComposeWriter.Yaml(template.AdditionsTo(original, entry));
        IEnumerable<string> variables =
            template._inputs.Environment.Select(static variable => $"{variable.Key}=\"${{{variable.Value}}}\"\n");
        return
        [
            Package.TextFile(Package.ComposeFile, $"{converted}---\n{additions}"),
            Package.TextFile(EnvironmentFile, string.Concat(variables)),
            .. files.Where(static file => file.Path == InstructionsFile).Select(static file => new File(file) { Path = "README.md" }),
        ];

        File Require(string path) => files.Find(file => file.Path == path) ?? throw new FatalException(new(path, 0), "the file is missing");
    }

    private static string TextOf(File file) => TextDecoder.Decode(file.Data.ToByteArray(), file.Path);

    private static string Escaped(string text) => text.Replace("$", "$$", StringComparison.Ordinal);

    // The default of a variable may have colons of its own.
    private static string[] Fields(string shortSyntax) => FieldSeparator().Split(shortSyntax);

    private static bool IsPublished(ComposeNode port) =>
        port.Text() is { } text ? Fields(text).Length > 1 : port.Get("published") is not null;

    private static ListNode? ListOf(ComposeNode near, IEnumerable<ComposeNode> items) =>
        items.ToList() is { Count: > 0 } list ? new(near.At, list) : null;

    // Skep's router reaches a task on any network.
    private static ComposeNode? WithoutProxyNetwork(ComposeNode? networks) => networks switch
    {
        MapNode map => map.With(ProxyNetwork, null) is { Entries.Count: > 0 } rest ? rest : null,
        ListNode list => ListOf(list, list.Items.Where(static name => name.Text() != ProxyNetwork)),
        _ => networks,
    };

    // Dokploy writes the environment to .env. Here that name would also set the variables of an exported package.
    private static ComposeNode? WithEnvironmentFile(ComposeNode? node) => node switch
    {
        ScalarNode path when Paths.Clean(path.Text) == ".env" => path with { Text = EnvironmentFile },
        ListNode list => ListOf(list, list.Items.Select(WithEnvironmentFile).OfType<ComposeNode>()),
        MapNode map => map.With("path", WithEnvironmentFile(map["path"])),
        _ => node,
    };

    private MapNode Convert(MapNode original)
    {
        MapNode? services =
            (original["services"] as MapNode)?.Select((_, service) => service is MapNode keys ? ConvertService(keys) : service);
        return original
            .Select(static (key, value) => key is "name" or "version" || key.StartsWith("x-", StringComparison.Ordinal) ? null : value)
            .With("services", services).With("networks", WithoutProxyNetwork(original["networks"]));
    }

    private MapNode ConvertService(MapNode service)
    {
        List<ComposeNode> configs = [.. service["configs"].Items()];
        List<ComposeNode> mounts = [.. service["volumes"].Items().Select(mount => ConvertMount(mount, configs)).OfType<ComposeNode>()];
        return service
            .With("ports", ListOf(service, service["ports"].Items().Where(IsPublished)))
            .With("volumes", ListOf(service, mounts))
            .With("configs", ListOf(service, configs))
            .With("networks", WithoutProxyNetwork(service["networks"]))
            .With("env_file", WithEnvironmentFile(service["env_file"]));
    }

    // Returns null for a file, which becomes a config. Dokploy keeps the files beside the compose file's directory.
    private ComposeNode? ConvertMount(ComposeNode mount, List<ComposeNode> configs)
    {
        string[] fields = mount.Text() is { } text ? Fields(text) : [mount.Text("source") ?? "", mount.Text("target") ?? ""];
        if (fields is not [['.', ..] source, var target, ..])
        {
            return mount;
        }
        string path = Paths.Clean(source.StartsWith("../files", StringComparison.Ordinal) ? source[3..] : source);
        var inside = _contents.Index().Where(file => HostBinds.IsWithin(file.Item.Key, path)).ToList();
        foreach ((int index, (string file, string content)) in inside)
        {
            string name = $"file-{index + 1}";
            _configs[name] = configs.Count < MaxFiles
                ? Nodes.Map(At, ("content", content))
                : throw new FatalException(mount.At, $"the service mounts more than {MaxFiles} files");

            // Some are scripts.
            configs.Add(Nodes.Map(At, ("source", name), ("target", Paths.Clean(target + file[path.Length..])), ("mode", "0555")));
        }

        // The application may write other files to a directory, so that becomes a volume too.
        bool isReadOnly = fields is [_, _, "ro"] || mount.Text("read_only") == "true";
        if (_contents.ContainsKey(path) || (inside.Count > 0 && isReadOnly))
        {
            return null;
        }
        return mount is MapNode keys
            ? keys.With("source", new ScalarNode(At, $"./{path}"))
            : new ScalarNode(At, string.Join(':', fields[1..].Prepend($"./{path}")));
    }

    private MapNode AdditionsTo(MapNode original, CatalogEntry entry)
    {
        ILookup<string, string> routes = _settings.Get("config").Get("domains").Items()
            .Where(domain => original.Get("services").Get(domain.Text("serviceName") ?? "") is not null)
            .ToLookup(static domain => domain.Text("serviceName")!, RouteOf);
        var services = routes.ToDictionary(
            static service => service.Key,
            service => (ComposeNode)Nodes.Map(At)
                .With("labels", Nodes.Map(At, (SkepLabels.Route.Name, string.Join(',', service.Distinct())))));
        MapNode package = Nodes.Map(
            At, ("name", entry.Name.Split('/')[^1]), ("version", Escaped(entry.Version)), ("description", Escaped(entry.Description)));
        return Nodes.Map(At)
            .With("x-skep", package.With("inputs", _inputs.Declarations))
            .With("services", new MapNode(At, services))
            .With("configs", new MapNode(At, _configs));
    }

    private string RouteOf(ComposeNode domain) => _inputs.Convert(
        $"{domain.Text("host") ?? "${domain}"}{domain.Text("path")?.TrimEnd('/')}:{domain.Text("port")}", "host", isVariable: true);

    [GeneratedRegex(@":(?![^${}]*\})")]
    private static partial Regex FieldSeparator();
}
