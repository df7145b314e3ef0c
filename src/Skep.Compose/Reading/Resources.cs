using Skep.Compose.Model;
using Skep.Compose.Schema;
using Skep.Compose.Syntax;
using Skep.Specs;
using Skep.Specs.Labels;

namespace Skep.Compose.Reading;

/// <summary>Checks the references to networks, volumes, secrets, configs and models, and keeps and names those in use.</summary>
internal static class Resources
{
    private static readonly string[] Sections = ["networks", "volumes", "secrets", "configs", "models"];

    /// <param name="root">The model, with the active services.</param>
    /// <param name="all">The active and inactive services.</param>
    public static MapNode Resolve(MapNode root, MapNode all, string stack, Scope scope)
    {
        foreach (string section in Sections)
        {
            MapNode defined = root[section] as MapNode ?? Nodes.Map(root.At);
            var used = new Dictionary<string, ComposeNode>();
            foreach ((string service, ComposeNode definition) in root["services"].Pairs())
            {
                foreach ((string name, Location at) in References(definition, section, defined).Where(r => !used.ContainsKey(r.Name)))
                {
                    if ((defined[name] ?? Implicit(section, name, at)) is MapNode resource)
                    {
                        used[name] = Named(resource, section, name, stack, scope[section][name]);
                        continue;
                    }
                    string advice = Nodes.Suggest(name, defined.Entries.Keys) is { Length: > 0 } suggestion ? suggestion
                        : section == "volumes" ? "; add it to the top-level \"volumes\", or begin a path with ./ or /"
                        : $"; add it to the top-level \"{section}\"";
                    scope["services"][service][section].Error(at, $"the {section[..^1]} {Nodes.Quote(name)} is not defined{advice}");
                }
            }
            foreach ((string name, ComposeNode exported) in defined.Entries.Where(entry => section == "secrets" && IsExported(entry.Value)))
            {
                used[name] = used.GetValueOrDefault(name) ?? Named((MapNode)exported, section, name, stack, scope[section][name]);
            }
            var mentioned = all.Entries.Values.SelectMany(service => References(service, section, defined))
                .Select(static r => r.Name).Concat(used.Keys).ToHashSet();
            foreach ((string name, ComposeNode unused) in defined.Entries.Where(entry => !mentioned.Contains(entry.Key)))
            {
                scope[section][name].Warning(unused.At, $"no service uses this {section[..^1]}, so it is ignored");
            }
            root = root.With(section, used.Count > 0 ? new MapNode(defined.At, used) : null);
        }
        return root;
    }

    private static bool IsExported(ComposeNode resource) => resource.Get("labels").Text(StackLabels.Exported) == "true";

    private static MapNode? Implicit(string section, string name, Location at) =>
        section == "networks" && name == "default" ? Nodes.Map(at).With("ipam", Nodes.Map(at)) : null;

    private static IEnumerable<(string Name, Location At)> References(
        ComposeNode service, string section, MapNode defined) => section switch
        {
            "networks" or "models" => service.Get(section).Pairs().Select(static entry => (entry.Key, entry.Value.At)),
            "volumes" => SourcesOf(service.Get(section).Items().Where(static mount => mount.Text("type") == "volume")),
            "secrets" => SourcesOf(service.Get(section).Items().Concat(service.Get("build").Get(section).Items()))
                .Concat(RouteCertificates(service).Where(certificate => defined[certificate.Name] is not null)),
            _ => SourcesOf(service.Get(section).Items().Append(CredentialSpec(service))),
        };

    // The label may also name a secret that exists in the cluster.
    private static IEnumerable<(string Name, Location At)> RouteCertificates(ComposeNode service) =>
        from labels in new[] { service.Get("labels"), service.Get("deploy").Get("labels") }
        let name = labels.Text(SkepLabels.RouteCertificate.Name)
        where name is not null
        select (name, service.At);

    private static MapNode CredentialSpec(ComposeNode service) =>
        Nodes.Map((service.Get("credential_spec") ?? service).At, ("source", service.Get("credential_spec").Text("config")));

    private static IEnumerable<(string, Location)> SourcesOf(IEnumerable<ComposeNode> items) =>
        from item in items let source = item.Text("source") where source is not null select (source, item.At);

    private static MapNode Named(MapNode resource, string section, string key, string stack, Scope scope)
    {
        bool isExternal = resource["external"] is not null;
        if (section is "secrets" or "configs")
        {
            int origins = ((string[])["file", "environment", "content"]).Count(resource.Entries.ContainsKey);
            if (origins > 1 || (origins == 0 && !isExternal && resource["driver"] is null))
            {
                scope.Error(
                    resource.At, $"expected exactly one of file, environment{(section == "configs" ? ", content" : "")} and external");
            }
        }
        else if (isExternal && ((string[])["driver", "driver_opts"]).FirstOrDefault(resource.Entries.ContainsKey) is { } setting)
        {
            scope.Warning(resource[setting]!.At, $"{setting} is ignored, because the {section[..^1]} is external");
        }
        scope.File.Budget.Spend(resource.At, 0, stack.Length);
        return resource["name"] is not null || section == "models"
            ? resource
            : resource.With("name", new ScalarNode(resource.At, isExternal ? key : $"{stack}_{key}"));
    }
}
