using Skep.Compose.Model;
using Skep.Compose.Schema;
using Skep.Compose.Syntax;

namespace Skep.Compose.Reading;

/// <summary>Reads compose files to the model that <c>docker compose config</c> prints.</summary>
public static class ComposeReader
{
    /// <summary>Returns the project, or null if <paramref name="problems"/> has errors. Bad input never causes an exception.</summary>
    public static ComposeProject? Read(ComposeInput input, Problems problems)
    {
        try
        {
            return Read(input, new Sources(input, problems));
        }
        catch (FatalException e)
        {
            problems.Error(e.At, e.Message);
            return null;
        }
    }

    private static ComposeProject? Read(ComposeInput input, Sources sources)
    {
        (string[] files, Dictionary<string, string> variables) = Discovery.Find(input, sources);

        // Of the .env files so far, only the variables that are used count.
        sources.Used.Files.Clear();
        sources.Used.ComposeFiles.AddRange(files);
        string directory = Paths.Parent(files[0]);
        Scope scope = sources.ScopeOf(directory, PathBase.Project, variables);
        (string Path, MapNode Document)[] documents =
            [.. files.SelectMany(path => sources.Documents(path, null).Select(document => (path, document)))];
        string name = variables[Discovery.NameVariable] = Discovery.Name(input, [.. documents.Select(static d => d.Document)], scope);

        // Each step runs only on valid input, so that one mistake gives one error.
        var inputs = new Inputs(documents.Select(static d => d.Document), variables, sources);
        if (sources.Problems.HasErrors)
        {
            return null;
        }
        MapNode root = new Loader(sources).Load(documents, scope);
        inputs.CheckEmbeddedValues();
        if (sources.Problems.HasErrors)
        {
            return null;
        }
        root = (MapNode)FileSchema.File.Finish(root, scope);
        if (sources.Problems.HasErrors)
        {
            return null;
        }

        MapNode all = (root["services"] as MapNode ?? Nodes.Map(root.At)).Select(static (_, s) => ServiceDefaults.WithDefaults((MapNode)s));
        HashSet<string> profiles = input.Profiles.Count > 0
            ? [.. input.Profiles]
            : [.. variables.GetValueOrDefault("COMPOSE_PROFILES", "").Split(',', StringSplitOptions.TrimEntries)];
        sources.Used.Profiles.AddRange(profiles.Where(static profile => profile.Length > 0).Order(StringComparer.Ordinal));
        MapNode active = all.Select((_, service) =>
            IsActive(service, profiles) ? ServiceDefaults.WithFiles((MapNode)service, scope.File.Variables, sources) : null);
        foreach ((string service, ComposeNode definition) in active.Entries)
        {
            ServiceChecks.Check((MapNode)definition, scope["services"][service]);
        }
        ServiceChecks.CheckDependencies(active, all, scope["services"]);

        root = root.With("version", null).With("name", new ScalarNode((root["name"] ?? root).At, name)).With("services", active);
        root = Resources.Resolve(root, all, name, scope);
        string[] inactive = [.. all.Entries.Keys.Where(service => active[service] is null).Order(StringComparer.Ordinal)];
        HashSet<string> awaited =
        [
            .. inactive.SelectMany(service => all[service].Get("depends_on").Pairs())
                .Where(static dependency => dependency.Value.Text("condition") == "service_completed_successfully")
                .Select(static dependency => dependency.Key),
        ];
        return sources.Problems.HasErrors ? null : new(name, directory, root, inactive, awaited, variables) { Used = sources.Used };
    }

    private static bool IsActive(ComposeNode service, HashSet<string> profiles) =>
        service.Get("profiles") is not ListNode own || profiles.Contains("*")
        || own.Items.Any(profile => profiles.Contains(profile.Text()!));
}
