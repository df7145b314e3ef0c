using System.Security.Cryptography;
using Docker.Swarmkit.V1;
using Google.Protobuf;
using Grpc.Core;
using Skep.Specs.Flags;
using Skep.V1;
using Swarmctl.Connection;

namespace Swarmctl.Clusters;

/// <summary>A package on this machine that the leader has, too.</summary>
internal sealed record UploadedPackage(string Path, PackageDescription Description)
{
    private const int PieceBytes = 256 * 1024;

    /// <summary>As <c>uname -m</c> prints it; empty if it is unknown. The leader reads it only from a tarball.</summary>
    public string Architecture => Description.Architecture.Length > 0 ? Description.Architecture
        : Path.EndsWith("arm64.deb", StringComparison.Ordinal) ? "aarch64"
        : Path.EndsWith("amd64.deb", StringComparison.Ordinal) ? "x86_64"
        : "";

    /// <summary>Names the package for an architecture, and how to get it.</summary>
    public static string NameFor(string architecture) => architecture switch
    {
        "aarch64" => "the arm64 package (./run --package --arch arm64)",
        "x86_64" => "the amd64 package (./run --package --arch amd64)",
        _ => "another processor: Skep runs on x86-64 and arm64",
    };

    public static async Task<UploadedPackage> UploadAsync(Session s, string path, CancellationToken ct) =>
        new(path, await SendAsync(s, path, Digest(path), ct));

    /// <summary>Uploads it again if the leader has changed to one that lacks it.</summary>
    public Task EnsureAsync(Session s, CancellationToken ct) => SendAsync(s, Path, Description.Digest, ct);

    private static string Digest(string path)
    {
        try
        {
            using FileStream file = File.OpenRead(path);
            return Convert.ToHexStringLower(SHA256.HashData(file));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new UserException($"{path} cannot be read: {e.Message}");
        }
    }

    private static async Task<PackageDescription> SendAsync(Session s, string path, string digest, CancellationToken ct)
    {
        var packages = new Packages.PackagesClient(s.Connection.Invoker);
        try
        {
            return await packages.DescribeAsync(new() { Digest = digest }, cancellationToken: ct);
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.NotFound)
        {
            // The package is uploaded below.
        }
        using AsyncClientStreamingCall<PackagePiece, PackageDescription> call = packages.Keep(cancellationToken: ct);
        await using FileStream file = File.OpenRead(path);
        byte[] buffer = new byte[PieceBytes];
        try
        {
            await call.RequestStream.WriteAsync(
                new() { Description = new() { Digest = digest, SizeBytes = file.Length } }, ct);
            while (await file.ReadAsync(buffer, ct) is > 0 and int read)
            {
                await call.RequestStream.WriteAsync(new() { Data = ByteString.CopyFrom(buffer, 0, read) }, ct);
            }
            await call.RequestStream.CompleteAsync();
        }
        catch (Exception e) when (e is RpcException or CallEndedException)
        {
            // The response explains why the leader stopped the upload.
        }
        return await call.ResponseAsync;
    }
}
