using System.Formats.Tar;
using System.IO.Compression;
using System.Security.Cryptography;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Skep.V1;

namespace Skep.Acceptance.Install;

/// <summary>The leader keeps packages that somebody brings, whichever manager is asked.</summary>
public sealed class Packages_given_to_the_managers(ThreeManagers managers) : IClassFixture<ThreeManagers>, IAsyncDisposable
{
    private const int PieceBytes = 1024 * 1024;

    public ValueTask DisposeAsync() => new(managers.TellAsync());

    [Fact]
    public async Task Come_back_whole_from_each()
    {
        SkepCluster c = await managers.GetAsync();
        byte[] package = Package();
        var about = new PackageDescription
        {
            Digest = Convert.ToHexStringLower(SHA256.HashData(package)),
            SizeBytes = package.Length,
            Version = "9.9.9",
            Architecture = "x86_64",
        };
        foreach (Daemon manager in c.Daemons.Where(static d => d.Manages && d.Runs))
        {
            using GrpcChannel channel = SkepCluster.ChannelTo(manager.Socket);
            var packages = new Skep.V1.Packages.PackagesClient(channel);

            Assert.Equal(about, await KeepAsync(packages, package, about));
            Assert.Equal(about, await packages.DescribeAsync(new() { Digest = about.Digest }));
            Assert.Equal(about.Digest, await FetchAsync(packages, about.Digest));
            RpcException refused = await Assert.ThrowsAsync<RpcException>(() => KeepAsync(packages, package[..^9], new()));
            Assert.Equal(StatusCode.InvalidArgument, refused.StatusCode);
            Assert.Contains("corrupt or truncated", refused.Status.Detail, StringComparison.Ordinal);
            RpcException unknown = await Assert.ThrowsAsync<RpcException>(() => FetchAsync(packages, new string('0', 64)));
            Assert.Equal(StatusCode.NotFound, unknown.StatusCode);
        }
    }

    private static async Task<PackageDescription> KeepAsync(Skep.V1.Packages.PackagesClient packages, byte[] file, PackageDescription about)
    {
        using AsyncClientStreamingCall<PackagePiece, PackageDescription> call = packages.Keep();
        await call.RequestStream.WriteAsync(new() { Description = about });
        foreach (byte[] piece in file.Chunk(PieceBytes))
        {
            await call.RequestStream.WriteAsync(new() { Data = ByteString.CopyFrom(piece) });
        }
        await call.RequestStream.CompleteAsync();
        return await call.ResponseAsync;
    }

    private static async Task<string> FetchAsync(Skep.V1.Packages.PackagesClient packages, string digest)
    {
        using AsyncServerStreamingCall<PackagePiece> call = packages.Fetch(new() { Digest = digest });
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        await foreach (PackagePiece piece in call.ResponseStream.ReadAllAsync())
        {
            hash.AppendData(piece.Data.Span);
        }
        return Convert.ToHexStringLower(hash.GetHashAndReset());
    }

    /// <summary>Larger than a manager's maximum message size: files with an x86-64 ELF header (elf.h).</summary>
    private static byte[] Package()
    {
        byte[] program = new byte[4 * PieceBytes];
        new Random(1).NextBytes(program);
        ((byte[])[0x7f, .. "ELF"u8, .. new byte[14], 62, 0]).CopyTo(program, 0);
        var file = new MemoryStream();
        using (var packed = new GZipStream(file, CompressionMode.Compress, leaveOpen: true))
        using (var archive = new TarWriter(packed))
        {
            foreach (string name in (string[])["swarmctl", "swarmd", "swarmd-supervisor"])
            {
                archive.WriteEntry(new PaxTarEntry(TarEntryType.RegularFile, "skep/bin/" + name)
                {
                    DataStream = new MemoryStream(program),
                });
            }
        }
        return file.ToArray();
    }
}
