using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Api;
using Skep.Manager.Registries;
using Skep.Scheduling;
using Skep.Specs;
using Skep.Specs.Stacks;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Images;

/// <summary>Pushes, lists, removes and resolves the cluster's images.</summary>
public sealed class ClusterImagesService : ClusterImages.ClusterImagesBase
{
    private readonly ImageParts _parts;
    private readonly ImagePusher _pusher;

    internal ClusterImagesService(ImageParts parts) => (_parts, _pusher) = (parts, new(parts));

    /// <summary>Null if there are no nodes to ask.</summary>
    internal EnginePin? Engines { private get; set; }

    public override async Task<StartPushResponse> StartPush(PushImageRequest request, ServerCallContext context) =>
        new() { MissingDigests = { await _pusher.StartAsync(request) } };

    public override async Task<UploadBlobResponse> Upload(IAsyncStreamReader<BlobUpload> requestStream, ServerCallContext context)
    {
        await _pusher.UploadAsync(requestStream, context.CancellationToken);
        return new();
    }

    public override async Task<FinishPushResponse> FinishPush(PushImageRequest request, ServerCallContext context)
    {
        (StoredImageName name, ClusterImage pinned) = await _pusher.FinishAsync(request, context.CancellationToken);
        string reference = pinned.ToString();
        ImageLog.Pushed(_parts.Logger, reference);
        ImageCensus census = await _parts.CensusAsync(context.CancellationToken);
        StoredImage image = census.Images.GetValueOrDefault(request.Digest)
            ?? throw new RpcException(new Status(StatusCode.Aborted, $"image {name.Name}:{pinned.Tag} was removed right after the push"));
        IStoreLists all = _parts.Store.CaptureLists();
        return new()
        {
            Image = RowOf(census, name, name.Tags.First(t => t.Tag == pinned.Tag), ImageUses.Services(all), new(request.AnyLabel)),
            Warnings = { Warnings(request, name, ImagePins.PlatformOf(image), all) },
        };
    }

    public override async Task<ListImagesResponse> List(ListImagesRequest request, ServerCallContext context)
    {
        var scope = new LabelScope(request.AnyLabel);
        ImageCensus census = await _parts.CensusAsync(context.CancellationToken);
        ILookup<(string, string?), Service> users = ImageUses.Services(_parts.Store.CaptureLists());
        return new()
        {
            Images =
            {
                census.Names.Where(name => PushAccess.Sees(scope, name)).OrderBy(static n => n.Name, StringComparer.Ordinal).SelectMany(
                    name => name.Tags.Where(t => t.Tag.Length > 0 || users.Contains((name.Name, t.Digest)))
                        .OrderBy(static t => t.Tag, StringComparer.Ordinal),
                    (name, entry) => RowOf(census, name, entry, users, scope)),
            },
        };
    }

    public override async Task<RemoveImageResponse> Remove(RemoveImageRequest request, ServerCallContext context)
    {
        ClusterImage image = PushAccess.ParseName(request.Name);
        string shown = $"{image.Name}:{image.Tag}";
        await _parts.WriteAsync(
            tx =>
            {
                StoredImageName name = StoredImages.FindName(tx, image.Name) ?? throw Refusal.NotFound($"image {shown} not found");
                PushAccess.Require(name, request.AnyLabel);
                string digest = StoredImages.EntryOf(name, image)?.Digest ?? throw Refusal.NotFound($"image {shown} not found");
                if (tx.List<Service>().FirstOrDefault(s => ImageUses.Of(s.Spec?.Task) is { } used && used with { Digest = null } == image)
                    is { Spec.Annotations: var user })
                {
                    string service = new LabelScope(request.AnyLabel).Allows(user) ? $"service {user.Name}" : "another service";
                    throw Refusal.Precondition($"image {shown} is in use by {service}: update or remove the service first");
                }
                StoredImages.Untag(name, image.Tag);
                StoredImages.Save(tx, name, _parts.Uses.All(tx).Contains((name.Name, digest)) ? [] : [digest]);
            },
            context.CancellationToken);
        ImageLog.Removed(_parts.Logger, shown);
        return new();
    }

    public override async Task<ResolveImageResponse> Resolve(ResolveImageRequest request, ServerCallContext context)
    {
        if (request.Labels.GetValueOrDefault(StackLabels.Namespace) is { } stack)
        {
            _parts.Store.Read(view => SharedKinds.AccessOf(view, stack)).AddOwnerTo(request.Labels);
        }
        if (_parts.Store.Read(view => ImagePins.Resolve(view, request.Image, request.Labels)) is { } own)
        {
            return new() { Reference = own.ToString() };
        }
        CancellationToken ct = context.CancellationToken;
        (string? pinned, string? failure) = Engines is null ? default : await Engines.PinAsync(request.Image, request.RegistryAuth, ct);
        pinned ??= await new RegistryPin(_parts.Store, _parts.Time).PinAsync(request.Image, ct);
        failure ??= $"the cluster has no image {UserText.Short(request.Image)} for a service with these labels";
        return new() { Reference = pinned ?? throw Refusal.NotFound(failure) };
    }

    private static ImageRow RowOf(
        ImageCensus census, StoredImageName name, StoredImageTag entry, ILookup<(string, string?), Service> users, LabelScope scope)
    {
        StoredImage image = census.Images[entry.Digest];
        return new()
        {
            Name = name.Name,
            Tag = entry.Tag,
            Digest = entry.Digest,
            Reference = $"{ClusterImage.Domain}/{name.Name}{(entry.Tag.Length > 0 ? ":" + entry.Tag : "")}@{entry.Digest}",
            Labels = { name.Labels },
            Os = image.Os,
            Architecture = image.Architecture,
            SizeBytes = image.SizeBytes,
            PushedAt = entry.PushedAt,
            Services =
            {
                users[(name.Name, entry.Digest)].Select(static s => s.Spec.Annotations).Where(scope.Allows).Select(static a => a.Name)
                    .Order(StringComparer.Ordinal),
            },
            Copies = (uint)census.CopiesOf(image),
            Problem = census.ProblemOf(image) is var (cause, fix) ? $"{cause}: {fix}" : "",
        };
    }

    private static IEnumerable<string> Warnings(PushImageRequest request, StoredImageName name, Platform platform, IStoreLists all)
    {
        if (request.Labels.Count > 0 && !request.Labels.Equals(name.Labels))
        {
            yield return $"the name {name.Name} keeps the labels that it was created with: to change them, remove all its images first";
        }
        if (!all.List<Node>().Any(n => n.Description?.Platform is { } own && Feasibility.IsSamePlatform(platform, own)))
        {
            yield return $"no node has the image's platform, {platform.Os}/{platform.Architecture}: build it with --platform";
        }
        int count = all.List<Node>().Count(static n => n.Description is not null && !n.Supports(Feature.ClusterImages));
        if (count > 0)
        {
            yield return $"{UserText.Count(count, "node")} (Docker Engine or 0.2.0) cannot run the cluster's images: upgrade them, or use "
                + "a registry and deploy with --no-build";
        }
    }
}
