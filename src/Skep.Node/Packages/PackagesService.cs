using Google.Protobuf;
using Grpc.Core;
using Skep.V1;

namespace Skep.Node.Packages;

/// <summary>Serves packages to nodes, and accepts uploads from users.</summary>
internal sealed class PackagesService(PackageStore store) : Skep.V1.Packages.PackagesBase
{
    private const int PieceBytes = 256 * 1024;

    public override async Task<PackageDescription> Describe(DescribePackageRequest request, ServerCallContext context) =>
        (await FindAsync(request.Digest, context.CancellationToken)).Description;

    public override async Task Fetch(
        FetchPackageRequest request, IServerStreamWriter<PackagePiece> responseStream, ServerCallContext context)
    {
        CancellationToken ct = context.CancellationToken;
        StoredPackage package = await FindAsync(request.Digest, ct);
        await using FileStream file = File.OpenRead(package.Path);
        byte[] buffer = new byte[PieceBytes];
        while (await file.ReadAtLeastAsync(buffer, buffer.Length, throwOnEndOfStream: false, ct) is var read and > 0)
        {
            // The chunk has been serialized when the call returns, so the buffer can be reused.
            await responseStream.WriteAsync(new PackagePiece { Data = UnsafeByteOperations.UnsafeWrap(buffer.AsMemory(0, read)) }, ct);
        }
    }

    public override async Task<PackageDescription> Keep(IAsyncStreamReader<PackagePiece> requestStream, ServerCallContext context)
    {
        CancellationToken ct = context.CancellationToken;
        if (!await requestStream.MoveNext(ct))
        {
            throw new RpcException(new Status(StatusCode.InvalidArgument, "no package was sent"));
        }

        try
        {
            return (await store.WriteAsync(WriteAsync, requestStream.Current.Description ?? new(), ct)).Description;
        }
        catch (PackageException e)
        {
            throw new RpcException(new Status(e.Code, e.Message));
        }

        async Task WriteAsync(Stream file)
        {
            do
            {
                await file.WriteAsync(requestStream.Current.Data.Memory, ct);
            }
            while (await requestStream.MoveNext(ct));
        }
    }

    private async Task<StoredPackage> FindAsync(string digest, CancellationToken ct)
    {
        try
        {
            return (digest.Length == 0
                ? await store.OwnAsync(ct)
                : await store.FindAsync(digest, ct))
                ?? throw new PackageException(
                    StatusCode.NotFound, $"the leader has no package with the SHA-256 {digest}; upload the package again");
        }
        catch (PackageException e)
        {
            throw new RpcException(new Status(e.Code, e.Message));
        }
    }
}
