using Skep.Compose.Model;
using Skep.Compose.Schema;
using Skep.Compose.Syntax;

namespace Skep.Compose.Reading;

/// <summary>Reads documents to the long form and merges them, with the files that they include.</summary>
internal sealed class Loader(Sources sources)
{
    private static readonly string[] IncludedSections = ["services", "networks", "volumes", "secrets", "configs", "models"];

    // The files that are being read, outermost first.
    private readonly List<string> _open = [];

    /// <summary>Returns the merged documents, without tags.</summary>
    public MapNode Load(IEnumerable<(string Path, MapNode Document)> documents, Scope scope)
    {
        var interpolation = new Interpolation(scope.File.Variables.GetValueOrDefault, sources.Budget, sources.Problems)
        {
            OnUse = (name, key) => Inputs.NoteUse(sources.Used, name, key),
        };
        ComposeNode? merged = null;
        foreach ((string path, MapNode document) in documents)
        {
            var file = (MapNode)FileSchema.File.Read(interpolation.Apply(document), scope)!;
            _open.Add(path);
            MapNode included = Included(file, scope);
            _open.RemoveAt(_open.Count - 1);
            file = (MapNode)FileSchema.File.Merge(included, file.With("include", null));
            if (file["services"] is { } section && section.Untagged() is MapNode services)
            {
                MapNode extended = new Extends(sources, scope, interpolation).Apply(path, services);
                file = file.With("services", section is TaggedNode ? new TaggedNode(section.At, extended) : extended);
            }
            sources.Budget.SpendMerge(document.At, merged);
            merged = FileSchema.File.Merge(merged, file with { At = document.At });
            if (merged.Get("services") is MapNode { Entries.Count: > Budget.MaxServices } all)
            {
                throw new FatalException(all.At, $"the stack has more than {Budget.MaxServices:N0} services; split it");
            }
        }
        return (MapNode)merged!.WithoutTags()!;
    }

    private MapNode Included(MapNode file, Scope scope)
    {
        Dictionary<string, Dictionary<string, ComposeNode>> sections =
            IncludedSections.ToDictionary(static name => name, static _ => new Dictionary<string, ComposeNode>());
        foreach (ComposeNode include in file.Get("include").Items())
        {
            MapNode? model = Include(include, scope);
            foreach ((string section, Dictionary<string, ComposeNode> entries) in sections)
            {
                Shape shape = ((MapShape)FileSchema.File[section]).Value;
                foreach ((string name, ComposeNode value) in model.Get(section).Pairs())
                {
                    if (!entries.TryGetValue(name, out ComposeNode? earlier))
                    {
                        entries[name] = value;
                    }
                    else if (earlier.At != value.At)
                    {
                        // As in Compose, the first include takes precedence.
                        sources.Budget.SpendCopy(include.At, earlier);
                        entries[name] = shape.Merge(value, earlier);
                    }
                }
            }
        }
        return new(file.At, sections.Where(static section => section.Value.Count > 0).ToDictionary(
            static section => section.Key, section => (ComposeNode)new MapNode(file[section.Key]?.At ?? file.At, section.Value)));
    }

    private MapNode? Include(ComposeNode include, Scope scope)
    {
        string[] paths = [.. include.Get("path").Items().Select(static path => path.Text()!)];
        if (paths.Length == 0)
        {
            scope["include"].Error(include.At, "the key \"path\" is required");
            return null;
        }
        if (paths.FirstOrDefault(_open.Contains) is { } repeated)
        {
            IEnumerable<string> cycle = _open.Skip(_open.IndexOf(repeated)).Append(repeated).Select(sources.NameOf);
            throw new FatalException(include.At, $"the files include each other: {string.Join(" -> ", cycle)}; remove one include");
        }
        if (_open.Count > Budget.MaxDepth)
        {
            throw new FatalException(include.At, $"includes are nested more than {Budget.MaxDepth} levels deep");
        }
        string directory = include.Text("project_directory") ?? Paths.Parent(paths[0]);
        IEnumerable<string> envFiles =
            include.Get("env_file") is ListNode named ? named.Items.Select(static path => path.Text()!) : sources.DefaultEnvFile(directory);
        PathBase reachedFrom = include.Text("project_directory") is null
            ? include.Get("path").Items()[0].BaseOfPath()
            : include.Get("project_directory").BaseOfPath();
        Scope inner = sources.ScopeOf(directory, reachedFrom, sources.Variables(scope.File.Variables, envFiles, include.At));
        MapNode model = Load(paths.SelectMany(path => sources.Documents(path, include.At).Select(document => (path, document))), inner);
        return model.With("services", (model["services"] as MapNode)?.Select((_, service) =>
            service.Get("build") is MapNode build && build["context"] is null
                ? ((MapNode)service).With("build", build.With("context", new ScalarNode(build.At, directory)))
                : service));
    }
}
