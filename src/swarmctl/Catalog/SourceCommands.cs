using System.CommandLine;
using Skep.Api;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Flags;
using Swarmctl.Output;

namespace Swarmctl.Catalog;

/// <summary><c>swarmctl catalog source …</c></summary>
internal static class SourceCommands
{
    private const int ShortDigestLength = 19; // "sha256:" and 12 digits

    private static readonly Argument<string[]> Name = CommandFactory.Words("NAME");
    private static readonly Argument<string[]> NameAndPath = CommandFactory.Words("NAME PATH");
    private static readonly Option<string> Sha256 = CommonFlags.Text("--sha256", "Refuse an archive that has another digest", "hex");

    public static Command All() => CommandFactory.Group(
        "source", "Manage where packages come from, besides those that are built in",
        CommandFactory.Make(
            "add", "Copy your own packages or Dokploy's templates into the cluster, from a directory or a .tar, .tar.gz or .zip file",
            AddAsync, NameAndPath, Sha256),
        CommandFactory.Make("ls", "List sources", ListAsync).Alias("list"),
        CommandFactory.Make("rm", "Remove a source; installed stacks do not change", RemoveAsync, Name).Alias("remove"));

    private static async Task AddAsync(Session s, CancellationToken ct)
    {
        string[] words = s.Words(NameAndPath, 2, 2, "NAME PATH");
        if (words[1].Length == 0 || words[1].Contains("://", StringComparison.Ordinal))
        {
            throw new UserException("expected the path of a directory or an archive: Skep downloads nothing itself");
        }
        string path = Path.GetFullPath(words[1], s.Around.WorkingDirectory());
        var request = new PutCatalogSourceRequest
        {
            Name = words[0],
            Origin = path,
            Files = { SourceReader.Read(path, s.Flags.GetValue(Sha256), s.Around.Warn) },
        };
        CatalogSource source = await CatalogCalls.CallAsync(s, c => c.PutSourceAsync(request, cancellationToken: ct));
        source.Warnings.ToList().ForEach(warning => s.Around.Warn(OneLine.Of(warning)));
        s.Output.WriteLine(s.Json ? JsonText.Of(source) : $"Source {source.Name} has {UserText.Count(source.Packages, "package")}.");
    }

    private static async Task ListAsync(Session s, CancellationToken ct) => s.WriteList(
        (await CatalogCalls.CallAsync(s, c => c.ListSourcesAsync(new(), cancellationToken: ct))).Sources,
        ["Name", "Packages", "Digest", "Origin"],
        static source => [source.Name, $"{source.Packages}", string.Concat(source.Digest.Take(ShortDigestLength)), source.Origin]);

    private static async Task RemoveAsync(Session s, CancellationToken ct)
    {
        var request = new RemoveCatalogSourceRequest { Name = s.Words(Name, 1, 1, "NAME")[0] };
        CatalogSource source = await CatalogCalls.CallAsync(s, c => c.RemoveSourceAsync(request, cancellationToken: ct));
        s.Output.WriteLine(s.Json ? JsonText.Of(source) : source.Name);
    }
}
