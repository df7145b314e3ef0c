using System.Security.Cryptography;
using Grpc.Core;
using Skep.Specs;
using Skep.V1;
using ZstdSharp;

namespace Swarmctl.Tests.Support;

/// <summary>Stores images, and verifies their blobs.</summary>
public sealed class FakeImages : ClusterImages.ClusterImagesBase
{
    public HashSet<string> Blobs { get; } = [];

    public List<string> Uploads { get; } = [];

    public List<ImageRow> Rows { get; } = [];

    public Action BeforeFinish { get; set; } = static () => { };

    public static string DigestOf(byte[] blob) => "sha256:" + Convert.ToHexStringLower(SHA256.HashData(blob));

    public override Task<StartPushResponse> StartPush(PushImageRequest request, ServerCallContext context) =>
        Task.FromResult(new StartPushResponse { MissingDigests = { Missing(request) } });

    public override async Task<UploadBlobResponse> Upload(IAsyncStreamReader<BlobUpload> requestStream, ServerCallContext context)
    {
        List<BlobUpload> parts = await requestStream.ReadAllAsync().ToListAsync();
        using var content = new DecompressionStream(new MemoryStream([.. parts.SelectMany(static part => part.Data)]));
        using var blob = new MemoryStream();
        content.CopyTo(blob);
        Assert.Equal((parts[0].Digest, parts[0].SizeBytes), (DigestOf(blob.ToArray()), blob.Length));
        Blobs.Add(parts[0].Digest);
        Uploads.Add(parts[0].Digest);
        return new();
    }

    public override Task<FinishPushResponse> FinishPush(PushImageRequest request, ServerCallContext context)
    {
        BeforeFinish();
        if (Missing(request).Any())
        {
            throw new RpcException(new(StatusCode.FailedPrecondition, "a blob is missing"));
        }
        ClusterImage name = ClusterImage.Named($"{request.Name}@{request.Digest}")!;
        Rows.Add(new() { Name = name.Name, Tag = name.Tag, Digest = name.Digest, Reference = $"{name}", Labels = { request.Labels } });
        return Task.FromResult(new FinishPushResponse { Image = Rows[^1] });
    }

    public override Task<ListImagesResponse> List(ListImagesRequest request, ServerCallContext context) =>
        Task.FromResult(new ListImagesResponse { Images = { Rows } });

    public override Task<ResolveImageResponse> Resolve(ResolveImageRequest request, ServerCallContext context) =>
        Rows.Find(row => $"{row.Name}:{row.Tag}" == request.Image && row.Labels.All(request.Labels.Contains)) is { } found
            ? Task.FromResult(new ResolveImageResponse { Reference = found.Reference })
            : throw new RpcException(new(StatusCode.NotFound, "no such image"));

    private IEnumerable<string> Missing(PushImageRequest request) => request.LayerDigests.Append(request.Digest).Except(Blobs);
}

/// <summary>One user, who has a role for the label team=a.</summary>
public sealed class FakePeople : People.PeopleBase
{
    public override Task<ListPeopleResponse> List(ListPeopleRequest request, ServerCallContext context) => Task.FromResult(
        new ListPeopleResponse { Total = 1, People = { new Person { Name = "ann", Grants = { new Grant { Label = "team=a" } } } } });
}
