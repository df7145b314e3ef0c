using Google.Protobuf;
using Skep.Api;
using Skep.Compose.Files;
using Skep.Compose.Model;
using Skep.Compose.Reading;
using Skep.Compose.Schema;
using Skep.Compose.Syntax;
using Skep.Compose.Translation;
using Skep.Specs;
using Skep.Specs.Stacks;
using Skep.V1;
using File = Skep.V1.StackSource.Types.File;

namespace Skep.Compose.Catalog;

/// <summary>A package of the catalog. It sees only its own files and its inputs: no other file, and no variable of any process.</summary>
public sealed class Package
{
    public const string ComposeFile = "compose.yaml";

    internal const uint FileMode = 0b110_100_100;

    private const string Directory = "/stack";
    private const string NoVariables = "/.env";

    private readonly CatalogEntry _entry;
    private readonly List<File> _files;
    private readonly List<MapNode> _documents;

    private Package(CatalogEntry entry, List<File> files)
    {
        (_entry, _files) = (entry, files);
        _documents = DocumentsOf(files.Single(static file => file.Path == ComposeFile));
        Inputs = [.. DeclaredInput.AllIn(_documents).Where(static input => !input.IsFixed).Select(static input => input.Form)];
        Images =
            [.. _documents.SelectMany(static d => d.Get("services").Pairs()).Select(static s => s.Value).SelectMany(ImagesOf).Distinct()];
    }

    public IReadOnlyList<File> Files => _files;

    public IReadOnlyList<PackageInput> Inputs { get; }

    public IReadOnlyList<PackageImage> Images { get; }

    public string Readme => _files.Find(static file => file.Path == "README.md")?.Data.ToStringUtf8() ?? "";

    private string Name => _entry.Name.Split('/')[^1];

    /// <summary>Returns the package, or null if <paramref name="problems"/> has errors. A template is converted.</summary>
    /// <param name="files">Those of the entry's directory.</param>
    public static Package? Open(CatalogEntry entry, List<File> files, Problems problems)
    {
        try
        {
            return new(entry, entry.IsUntested ? DokployTemplate.Convert(entry, files) : files);
        }
        catch (FatalException e)
        {
            problems.Error(e.At, e.Message);
            return null;
        }
    }

    /// <summary>Translates it to a stack. It does not throw on bad input.</summary>
    /// <param name="inputs">Each must be declared.</param>
    /// <param name="earlierInputs">Those of an earlier installation. They apply as far as they are still declared.</param>
    /// <param name="overrideText">A compose file on top of the package's; empty for none.</param>
    public PreparedPackage Prepare(
        string stack, IDictionary<string, string> inputs, IDictionary<string, string> earlierInputs, string overrideText)
    {
        var problems = new Problems();
        var prepared = new PreparedPackage { Entry = _entry };
        try
        {
            File[] overrides = overrideText.Trim().Length > 0 ? [TextFile(PackageVersions.OverrideFile, overrideText)] : [];
            Dictionary<string, string> variables =
                VariablesOf([.. _documents, .. overrides.SelectMany(DocumentsOf)], inputs, earlierInputs);
            (prepared.Stack, prepared.Source) = Translate(stack, variables, overrides, problems);
        }
        catch (FatalException e)
        {
            problems.Error(e.At, e.Message);
        }
        prepared.Problems.Add(problems.All);
        return prepared;
    }

    internal static File TextFile(string path, string text) => new() { Path = path, Data = ByteString.CopyFromUtf8(text), Mode = FileMode };

    /// <summary>The mappings of a file, before variables are replaced.</summary>
    internal static List<MapNode> DocumentsOf(File file) =>
        [.. YamlReader.Read(TextDecoder.Decode(file.Data.ToByteArray(), file.Path), file.Path, new()).OfType<MapNode>()];

    private static string PathOf(File file) => $"{Directory}/{file.Path}";

    private static Dictionary<string, string> VariablesOf(
        List<MapNode> documents, IDictionary<string, string> inputs, IDictionary<string, string> earlierInputs)
    {
        List<string> names = [.. DeclaredInput.AllIn(documents).Where(static input => !input.IsFixed).Select(static input => input.Name)];
        if (inputs.Keys.Except(names).FirstOrDefault() is { } unknown)
        {
            string hint = Nodes.Suggest(unknown, names) is { Length: > 0 } similar ? similar : "; swarmctl catalog show lists its inputs";
            throw new FatalException(new("", 0), $"the package has no input {Nodes.Quote(unknown)}{hint}");
        }
        return inputs.Concat(earlierInputs.IntersectBy(names, static input => input.Key))
            .DistinctBy(static input => input.Key).ToDictionary();
    }

    private (StackSpec?, StackSource?) Translate(string name, Dictionary<string, string> variables, File[] overrides, Problems problems)
    {
        List<File> all = [.. overrides.UnionBy(_files, static file => file.Path)];
        var contents = all.ToDictionary(PathOf, static file => file.Data.ToByteArray());
        contents[NoVariables] = [];
        var files = new MemoryFiles(contents, all.ToDictionary(PathOf, static file => file.Mode));
        var input = new ComposeInput(files, Directory)
        {
            Paths = [ComposeFile, .. overrides.Select(static file => file.Path)],
            Name = name,
            Environment = variables,
            EnvFiles = [NoVariables],
        };
        if (ComposeReader.Read(input, problems) is not { } project || StackTranslator.Translate(project, files, problems) is not { } stack)
        {
            return (null, null);
        }
        if (stack.Package?.Name != Name)
        {
            throw new FatalException(new(PackageVersions.OverrideFile, 0), "x-skep.name cannot be changed");
        }
        (stack.Package.Entry, stack.Package.Digest) = (_entry.Name, SourceFiles.DigestOf(_files));
        new PackageWarnings(stack, problems).Report(_entry.IsUntested);
        return (stack, ProjectSource.Of(project, files));
    }

    // The installer's docker command builds it. Other keys could give the build its files, keys or network, and another name could hide
    // a registry's image from all stacks.
    private IEnumerable<PackageImage> ImagesOf(ComposeNode service)
    {
        if (service.Get("build") is not { } build)
        {
            return [];
        }
        string context = Paths.Clean(build.Text() ?? build.Text("context") ?? "."), dockerfile = build.Text("dockerfile") ?? "Dockerfile";
        string path = Paths.Clean($"{context}/{dockerfile}");
        if (build.Pairs().Any(static key => key.Key is not ("context" or "dockerfile")) || !_files.Exists(file => file.Path == path)
            || $"{context}/{dockerfile}".Split('/').Any(static part => part is ".." or ""))
        {
            throw new FatalException(build.At, "build: a package can name only a context and a dockerfile, both among its own files");
        }
        string image = service.Text("image") ?? "", own = $"catalog/{Name.ToLowerInvariant()}";
        if (ClusterImage.Of(image) is not { Digest: null } named || !$"{named.Name}/".StartsWith($"{own}/", StringComparison.Ordinal))
        {
            throw new FatalException(
                build.At,
                $"build: a package's image must be named {ClusterImage.Domain}/{own}:TAG, not {UserText.Quote(UserText.Short(image))}");
        }
        return [new() { Image = named.ToString(), Context = context, Dockerfile = dockerfile }];
    }
}
