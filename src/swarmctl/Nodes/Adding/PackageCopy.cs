using System.Security.Cryptography;
using Grpc.Core;
using Skep.V1;
using Swarmctl.Connection;

namespace Swarmctl.Nodes.Adding;

/// <summary>The managers' package in a temporary file here, fetched once and only when a machine needs it.</summary>
internal sealed class PackageCopy : IAsyncDisposable
{
    private readonly Lazy<Task<FileStream>> _file;

    public PackageCopy(Session s, PackageDescription package, CancellationToken ct) =>
        (Description, _file) = (package, new(() => FetchAsync(s, package, ct)));

    public PackageDescription Description { get; }

    /// <summary>Opens the package.</summary>
    /// <exception cref="UserException">It could not be fetched.</exception>
    public async Task<Stream> OpenAsync() => new FileStream(
        (await _file.Value).Name, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);

    public async ValueTask DisposeAsync()
    {
        if (_file.IsValueCreated)
        {
            await ((Task)_file.Value).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (_file.Value.IsCompletedSuccessfully)
            {
                await _file.Value.Result.DisposeAsync();
            }
        }
    }

    private static async Task<FileStream> FetchAsync(Session s, PackageDescription package, CancellationToken ct)
    {
        string path = Path.Combine(Path.GetTempPath(), $"skep-{Path.GetRandomFileName()}.tar.gz");
        FileStream? file = null;
        try
        {
            file = new FileStream(
                path, FileMode.CreateNew, FileAccess.Write, FileShare.ReadWrite | FileShare.Delete, 0, FileOptions.DeleteOnClose);
            using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
            using AsyncServerStreamingCall<PackagePiece> call = new Packages.PackagesClient(s.Connection.Invoker)
                .Fetch(new() { Digest = package.Digest }, cancellationToken: ct);
            while (await call.ResponseStream.MoveNext(ct))
            {
                ReadOnlyMemory<byte> piece = call.ResponseStream.Current.Data.Memory;
                hash.AppendData(piece.Span);
                await file.WriteAsync(piece, ct);
            }
            return Convert.ToHexStringLower(hash.GetHashAndReset()) == package.Digest
                ? file
                : throw new UserException("the manager's package arrived corrupt; run this again");
        }
        catch (Exception e)
        {
            if (file is not null)
            {
                await file.DisposeAsync();
            }
            throw e switch
            {
                IOException or UnauthorizedAccessException =>
                    new UserException($"the package cannot be written to {path} here: {e.Message}"),
                RpcException rpc =>
                    new UserException($"the manager's package could not be downloaded: {rpc.Status.Detail}; run this again"),
                _ => e,
            };
        }
    }
}
