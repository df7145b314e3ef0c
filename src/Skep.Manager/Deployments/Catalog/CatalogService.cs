using System.Text;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Skep.Api;
using Skep.Compose.Catalog;
using Skep.Compose.Model;
using Skep.Manager.Control;
using Skep.Manager.Images;
using Skep.Manager.Stacks;
using Skep.Manager.VolumeOperations;
using Skep.Specs;
using Skep.Specs.Stacks;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Catalog;

/// <summary>Lists packages, and translates them to stacks. Those are deployed like any other, with the installer's permissions.</summary>
public sealed class CatalogService : PackageCatalog.PackageCatalogBase
{
    private readonly ClusterStore _store;
    private readonly ComposeTurns _turns = new();
    private readonly TimeProvider _time;

    internal CatalogService(ClusterStore store, TimeProvider time) => (_store, _time) = (store, time);

    private List<StoredCatalogSource> Sources => StoredSources.All(_store.CaptureLists());

    public override Task<CatalogEntries> Search(SearchCatalogRequest request, ServerCallContext context)
    {
        var search = new Paging(request.Query, 0, 0);
        return Task.FromResult(new CatalogEntries
        {
            Entries = { StoredSources.Entries(Sources).Where(entry => search.Matches([entry.Name, entry.Description, .. entry.Tags])) },
        });
    }

    public override Task<CatalogPackage> Show(ShowPackageRequest request, ServerCallContext context) => _turns.RunAsync(
        () =>
        {
            (CatalogEntry entry, Package package) = Open(request.Package);
            return new CatalogPackage
            {
                Entry = entry,
                Inputs = { package.Inputs },
                Images = { package.Images.Select(WithPresence) },
                Readme = package.Readme,
                Files = { request.WithFiles ? package.Files : [] },
            };
        },
        context.CancellationToken);

    public override Task<PreparedPackage> Prepare(PreparePackageRequest request, ServerCallContext context) =>
        _turns.RunAsync(() => Prepare(request), context.CancellationToken);

    public override Task<CatalogSources> ListSources(ListCatalogSourcesRequest request, ServerCallContext context) =>
        Task.FromResult(new CatalogSources { Sources = { Sources.Select(static stored => stored.Source) } });

    public override async Task<CatalogSource> PutSource(PutCatalogSourceRequest request, ServerCallContext context)
    {
        StoredCatalogSource stored = await _turns.RunAsync(() => StoredSources.Read(request), context.CancellationToken);
        stored.Source.AddedAt = _time.GetUtcNow().ToTimestamp();
        CatalogSource response = stored.Source.Clone();
        stored.Source.Warnings.Clear();
        await _store.WriteAsync(tx => StoredSources.Put(tx, stored));
        return response;
    }

    public override async Task<CatalogSource> RemoveSource(RemoveCatalogSourceRequest request, ServerCallContext context)
    {
        CatalogSource removed = null!;
        await _store.WriteAsync(tx =>
        {
            removed = StoredSources.Kind.Find(tx, request.Name)?.Source
                ?? throw Refusal.NotFound($"source {UserText.Short(request.Name)} not found: swarmctl catalog source ls lists them");
            StoredSources.Kind.Remove(tx, request.Name);
        });
        return removed;
    }

    private PreparedPackage Prepare(PreparePackageRequest request)
    {
        string stack = PackageVersions.StackOf(request);
        if (StackLimits.WhyInvalidName(stack) is { } invalid)
        {
            throw Refusal.Invalid(invalid);
        }
        if (Encoding.UTF8.GetByteCount(request.Override) > PackageVersions.MaxOverrideBytes)
        {
            throw Refusal.Invalid($"the override file exceeds {ByteSizes.Format(PackageVersions.MaxOverrideBytes)}");
        }
        StoredInstallation? installed = _store.Read(view => Installations.Find(view, stack));
        StackPackage earlier = installed?.Package ?? new();
        bool isDeployed = _store.Read(
            view => StackData.ServicesByStack(view).Contains(stack) || StoredDeployments.Find(view, stack) is not null);
        if (request.IsUpgrade && (earlier.Name.Length == 0 || !isDeployed))
        {
            throw Refusal.NotFound($"stack {stack} is not an installed package: use swarmctl catalog install");
        }

        string[] names = [request.Package, earlier.Entry];
        (_, Package package) = Open(names.FirstOrDefault(static name => name.Length > 0) ?? earlier.Name);
        PreparedPackage prepared = package.Prepare(
            stack, request.Inputs, earlier.Inputs, request.HasOverride ? request.Override : installed?.Override ?? "");
        prepared.InstalledVersion = earlier.Version;
        prepared.Images.Add(package.Images.Select(WithPresence));
        if (prepared.Stack?.Package is { } wanted && isDeployed)
        {
            CompareWith(earlier, wanted, request, prepared);
        }
        return prepared.CalculateSize() <= StackLimits.MaxBytes
            ? prepared
            : throw Refusal.Invalid($"with its inputs, the package exceeds {ByteSizes.Format(StackLimits.MaxBytes)}");
    }

    // Repeating an installation is no upgrade, so it must find the same package, and keeps the images.
    private static void CompareWith(StackPackage earlier, StackPackage wanted, PreparePackageRequest request, PreparedPackage prepared)
    {
        string stack = prepared.Stack.Name;
        if (!request.IsUpgrade && (earlier.Entry, earlier.Digest) != (wanted.Entry, wanted.Digest))
        {
            throw Refusal.Exists(earlier.Name == wanted.Name
                ? $"stack {stack} has other files of this package: to replace them, run swarmctl catalog upgrade {stack}"
                : $"stack {stack} exists: choose another name");
        }
        foreach (StackService service in prepared.Stack.Services)
        {
            service.KeepsDigest |= !request.IsUpgrade;
        }
        if (earlier.Digest.Length == 0)
        {
            prepared.Problems.Add(new ComposeProblem
            {
                Message = "the stack was last deployed from its own files; this keeps its inputs and its override file, and no other edit",
            });
        }
    }

    private (CatalogEntry, Package) Open(string name)
    {
        (CatalogEntry entry, List<StackSource.Types.File> files) = StoredSources.Find(Sources, name);
        var problems = new Compose.Model.Problems();
        if (Package.Open(entry, files, problems) is { } package)
        {
            RequireOwnImages(entry, package);
            return (entry, package);
        }
        ComposeProblem first = problems.All[0];
        throw Refusal.Precondition($"package {entry.Name} is invalid: {new Location(first.File, (int)first.Line)}: {first.Message}");
    }

    // An image is named after its package, and all teams share it. A copy of a package must not replace the original's code, or run it.
    private void RequireOwnImages(CatalogEntry entry, Package package)
    {
        if (package.Images.Count == 0 || entry.Name.Split('/') is not [_, var name])
        {
            return;
        }
        List<StoredCatalogSource> sources = Sources;
        IEnumerable<CatalogEntry> namesakes = StoredSources.Entries(sources)
            .Where(other => other.Name != entry.Name && other.Name.Split('/')[^1].Equals(name, StringComparison.OrdinalIgnoreCase));
        foreach (CatalogEntry other in namesakes)
        {
            IReadOnlyList<PackageImage> taken = Package.Open(other, StoredSources.Find(sources, other.Name).Files, new())?.Images ?? [];
            if (package.Images.FirstOrDefault(own => taken.Any(image => image.Image == own.Image)) is { } shared)
            {
                throw Refusal.Precondition(
                    $"package {entry.Name} builds the image {shared.Image}, as package {other.Name} does: give it another tag, and add "
                    + "its source again");
            }
        }
    }

    // An image with labels belongs to a team, which could have put anything into it.
    private PackageImage WithPresence(PackageImage image) =>
        new(image) { IsPresent = _store.Read(view => ImagePins.Resolve(view, image.Image, labels: null)) is not null };
}
