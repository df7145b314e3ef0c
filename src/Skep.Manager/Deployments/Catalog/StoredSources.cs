using System.IO.Compression;
using Google.Protobuf;
using Skep.Api;
using Skep.Compose.Catalog;
using Skep.Specs;
using Skep.Specs.Stacks;
using Skep.Store;
using Skep.V1;
using File = Skep.V1.StackSource.Types.File;

namespace Skep.Manager.Catalog;

/// <summary>The packages of the catalog: those that are built in, and those of the sources that administrators have added.</summary>
internal static class StoredSources
{
    private const int MaxSources = 10;
    private const int MaxStoredBytes = 1024 * 1024;
    private const int MaxOriginLength = 500;
    private const int MaxWarnings = 20;

    private static readonly Lazy<List<CatalogEntry>> BuiltIn = new(static () => SourceFiles.Describe(SourceFiles.BuiltIn, []));

    /// <summary>By name.</summary>
    public static StoredKind<StoredCatalogSource> Kind { get; } = new("skep.catalog-source.v1", StoredCatalogSource.Parser);

    public static List<StoredCatalogSource> All(IStoreLists view) =>
        [.. Kind.All(view).OrderBy(static stored => stored.Key, StringComparer.Ordinal).Select(static stored => stored.Value)];

    public static IEnumerable<CatalogEntry> Entries(List<StoredCatalogSource> sources) =>
        BuiltIn.Value.Concat(sources.SelectMany(static stored => stored.Entries));

    /// <summary>Finds a package by its full name, or by a name that only one source has.</summary>
    /// <exception cref="Grpc.Core.RpcException">There is no such package.</exception>
    public static (CatalogEntry Entry, List<File> Files) Find(List<StoredCatalogSource> sources, string name)
    {
        CatalogEntry entry = Entries(sources).FirstOrDefault(entry => entry.Name == name)
            ?? Entries(sources).Where(entry => entry.Name.EndsWith($"/{name}", StringComparison.Ordinal)).ToList() switch
            {
                [var only] => only,
                [] => throw Refusal.NotFound($"package {UserText.Short(name)} not found: swarmctl catalog search lists them"),
                var several => throw Refusal.Invalid(
                    $"several sources have it; choose from {UserText.List(several.Select(static e => e.Name))}"),
            };
        if (sources.Find(stored => stored.Entries.Contains(entry)) is not { } source)
        {
            return (entry, SourceFiles.Of(entry, SourceFiles.BuiltIn));
        }
        using var content = new BrotliStream(new MemoryStream(source.Files.ToByteArray()), CompressionMode.Decompress);
        return (entry, SourceFiles.Of(entry, StackSource.Parser.ParseFrom(content).Files));
    }

    /// <summary>Checks and indexes the files of a source.</summary>
    /// <exception cref="Grpc.Core.RpcException">They are invalid.</exception>
    public static StoredCatalogSource Read(PutCatalogSourceRequest request)
    {
        if (request.Name.Length is 0 or > 32
            || !request.Name.All(static c => char.IsAsciiLetterLower(c) || char.IsAsciiDigit(c) || c == '-'))
        {
            throw Refusal.Invalid("invalid name of a source: expected up to 32 lowercase letters, digits and hyphens");
        }
        var all = new StackSource { Files = { request.Files } };
        if (request.Files.Count > SourceFiles.MaxFiles || all.CalculateSize() > SourceFiles.MaxBytes)
        {
            throw Refusal.Invalid(
                $"a source has at most {SourceFiles.MaxFiles} files with {ByteSizes.Format(SourceFiles.MaxBytes)}: split it");
        }
        if (SourceRules.WhyInvalid(request.Files) is { } invalid)
        {
            throw Refusal.Invalid($"the source is invalid: {invalid}");
        }

        List<string> warnings = [];
        List<CatalogEntry> entries = SourceFiles.Describe(request.Files, warnings);
        if (entries.Count == 0)
        {
            throw Refusal.Invalid(
                "the source has no package: expected directories with a compose.yaml that has x-skep.name, or with Dokploy's template.toml"
                + string.Concat(warnings.Take(1).Select(static first => $". {first}")));
        }
        entries.ForEach(entry => entry.Name = $"{request.Name}/{entry.Name}");
        var source = new CatalogSource
        {
            Name = request.Name,
            Origin = request.Origin[..Math.Min(request.Origin.Length, MaxOriginLength)],
            Digest = SourceFiles.DigestOf(request.Files),
            Packages = (uint)entries.Count,
            Warnings = { warnings.Take(MaxWarnings) },
        };
        var stored = new StoredCatalogSource { Source = source, Entries = { entries }, Files = Compress(all) };
        return stored.CalculateSize() <= MaxStoredBytes
            ? stored
            : throw Refusal.Invalid($"compressed, the source exceeds {ByteSizes.Format(MaxStoredBytes)}: split it");
    }

    public static void Put(WriteTransaction tx, StoredCatalogSource stored)
    {
        if (FinalizedRelease.WhyNot(tx, Feature.Catalog, "a source of packages") is { } unfinalized)
        {
            throw Refusal.Precondition(unfinalized);
        }
        if (Kind.Keys(tx).Except([stored.Source.Name]).Count() >= MaxSources)
        {
            throw Refusal.Precondition($"the catalog has {MaxSources} sources, which is the limit: remove one");
        }
        Kind.Put(tx, stored.Source.Name, stored);
    }

    private static ByteString Compress(StackSource files)
    {
        using var compressed = new MemoryStream();
        using (var brotli = new BrotliStream(compressed, CompressionLevel.Optimal))
        {
            brotli.Write(files.ToByteArray());
        }
        return ByteString.CopyFrom(compressed.ToArray());
    }
}
