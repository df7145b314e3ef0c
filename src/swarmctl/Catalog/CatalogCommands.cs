using System.CommandLine;
using Skep.Api;
using Skep.Specs.Stacks;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Files;
using Swarmctl.Flags;
using Swarmctl.Output;

namespace Swarmctl.Catalog;

/// <summary><c>swarmctl catalog …</c>: packages, which are installed as stacks.</summary>
internal static class CatalogCommands
{
    private static readonly Argument<string[]> Query = CommandFactory.Words("[WORD...]");
    private static readonly Argument<string[]> Package = CommandFactory.Words("PACKAGE");
    private static readonly Option<string> Output = CommonFlags.Text(
        "--output", "The directory to create (default: the package's name)", "directory").Alias("-o");

    private static readonly Option<bool> Refresh = new("--refresh")
    {
        Description = "Pull the base image and use no cache, to get the latest security updates",
    };

    public static Command All() => CommandFactory.Group(
        "catalog", "Install and upgrade packages, such as a replicated PostgreSQL",
        CommandFactory.Make("build", "Build a package's images, and push them to the cluster", BuildAsync, Package, Refresh),
        CommandFactory.Make("export", "Write a package's files to a new directory, to read or change them", ExportAsync, Package, Output),
        InstallCommand.Install(),
        CommandFactory.Make("search", "List the packages, or those that have all given words", SearchAsync, Query).Alias("ls"),
        CommandFactory.Make("show", "Describe a package and its inputs", ShowAsync, Package),
        SourceCommands.All(),
        InstallCommand.Upgrade());

    private static async Task SearchAsync(Session s, CancellationToken ct)
    {
        var request = new SearchCatalogRequest { Query = string.Join(' ', s.Flags.GetValue(Query) ?? []) };
        s.WriteList(
            (await CatalogCalls.CallAsync(s, c => c.SearchAsync(request, cancellationToken: ct))).Entries,
            ["Name", "Version", "Description"],
            static entry => [entry.Name, entry.Version, $"{(entry.IsUntested ? "(untested) " : "")}{UserText.Short(entry.Description)}"]);
    }

    private static async Task ShowAsync(Session s, CancellationToken ct)
    {
        CatalogPackage package = await CatalogCalls.ShowAsync(s, NameIn(s), withFiles: false, ct);
        if (s.Json)
        {
            s.WriteJson(package);
            return;
        }
        CatalogEntry entry = package.Entry;
        s.Output.WriteLine(OneLine.Of($"{entry.Name} {entry.Version}{(entry.IsUntested ? " (untested)" : "")}: {entry.Description}"));
        s.Output.WriteLine();
        s.WriteList(package.Inputs, ["Input", "Default", "Description"], static input => [input.Name, DefaultOf(input), Describe(input)]);
        foreach (PackageImage image in package.Images.Where(static image => !image.IsPresent))
        {
            s.Output.WriteLine(OneLine.Of($"The first installation builds {image.Image}."));
        }
        foreach (string line in package.Readme.Length > 0 ? $"\n{package.Readme.TrimEnd()}".Split('\n') : [])
        {
            s.Output.WriteLine(OneLine.Of(line.TrimEnd()));
        }
    }

    private static string DefaultOf(PackageInput input) => input switch
    {
        { IsGenerated: true } => "(generated)",
        { HasDefaultValue: false } => "(required)",
        _ => UserText.Short(input.DefaultValue),
    };

    private static string Describe(PackageInput input) => input switch
    {
        { Choices.Count: > 0 } => $"{input.Description} ({string.Join(", ", input.Choices)})",
        { HasMax: true } => $"{input.Description} ({input.Min} to {input.Max})",
        _ => input.Description,
    };

    private static async Task BuildAsync(Session s, CancellationToken ct)
    {
        CatalogPackage package = await CatalogCalls.ShowAsync(s, NameIn(s), withFiles: true, ct);
        if (package.Images.Count == 0)
        {
            throw new UserException($"package {OneLine.Of(package.Entry.Name)} builds no image");
        }
        List<ImageRow> pushed = await new PackageBuilds(s, package, s.Json).RunAsync(package.Images, s.Flags.GetValue(Refresh), ct);
        if (s.Json)
        {
            s.WriteJson(pushed);
        }
    }

    private static async Task ExportAsync(Session s, CancellationToken ct)
    {
        CatalogPackage package = await CatalogCalls.ShowAsync(s, NameIn(s), withFiles: true, ct);
        string given = s.Flags.GetValue(Output) is { Length: > 0 } chosen ? chosen : PackageVersions.StackOf(new() { Package = NameIn(s) });
        string directory = Path.GetFullPath(given, s.Around.WorkingDirectory());
        NewDirectory.Write(directory, package.Files);
        if (s.Json)
        {
            s.WriteJsonObject(json => json.WriteString("directory", directory));
            return;
        }
        s.Output.WriteLine(OneLine.Of($"Exported {package.Entry.Name} to {given}. To deploy it, run there: swarmctl stack deploy NAME"));
    }

    private static string NameIn(Session s) => s.Words(Package, 1, 1, "PACKAGE")[0];
}
