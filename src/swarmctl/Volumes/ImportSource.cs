using System.IO.Compression;
using Skep.Api;
using Skep.Storage.Trees;
using Swarmctl.Connection;
using Swarmctl.Output;

namespace Swarmctl.Volumes;

/// <summary>The files of an import. It checks what it can before the cluster is changed.</summary>
/// <param name="archive">Null for a directory.</param>
internal sealed class ImportSource(Action<Stream, CancellationToken> send, Stream? archive) : IDisposable
{
    /// <summary>Roughly how much it sends.</summary>
    public long SizeBytes { get; private init; } = archive?.Length ?? 0;

    public static async Task<ImportSource> OpenAsync(Session s, string path, int stripComponents, CancellationToken ct)
    {
        if (Directory.Exists(path))
        {
            return stripComponents == 0 ? OfDirectory(path, s.Time, ct)
                : throw new UserException("--strip-components applies only to an archive; name the inner directory with --from");
        }
        Stream archive = await OpenArchiveAsync(path == "-" ? s.Around.OpenInput() : File.OpenRead(path), ct);
        try
        {
            var tree = TarTree.Index(archive, stripComponents, ct);
            Check(s, tree, stripComponents);
            return new(tree.Send, archive);
        }
        catch
        {
            await archive.DisposeAsync();
            throw;
        }
    }

    public void Send(Stream output, CancellationToken ct) => send(output, ct);

    public void Dispose() => archive?.Dispose();

    private static ImportSource OfDirectory(string path, TimeProvider time, CancellationToken ct)
    {
        if (!Directory.EnumerateFileSystemEntries(path).Any())
        {
            throw new IOException("the directory is empty; check that its disk is mounted");
        }
        long size = TreeSender.Measure(path, ct);
        long before = TreeSender.Fingerprint(path, ct);
        return new(Send, archive: null) { SizeBytes = size };

        // A copy of a running database's files is corrupt.
        void Send(Stream output, CancellationToken token)
        {
            new TreeSender(path, size, time).Send(output, token);
            if (TreeSender.Fingerprint(path, token) != before)
            {
                throw new IOException("its files have changed during the import; stop the program that writes them, and try again");
            }
        }
    }

    private static void Check(Session s, TarTree tree, int stripComponents)
    {
        List<(string Name, bool IsDirectory)> top = [.. tree.TopLevel.Take(2)];
        if (top.Count == 0)
        {
            throw new InvalidDataException(stripComponents == 0 ? "it has no files" : "no file is left after --strip-components");
        }
        if (top is [(var name, IsDirectory: true)] && stripComponents == 0)
        {
            s.Around.Warn(OneLine.Of(
                $"all files are in the directory {UserText.Short(name)}; if that stands for the volume, add --strip-components 1"));
        }
        if (tree.OmittedAttributes > 0)
        {
            s.Around.Warn(
                $"{UserText.Count(tree.OmittedAttributes, "binary extended attribute")} left out; to keep them, extract the archive "
                + "as root, and import the directory");
        }
    }

    // The archive is read twice, so a compressed one or a pipe goes through a temporary file.
    private static async Task<Stream> OpenArchiveAsync(Stream given, CancellationToken ct)
    {
        Stream file = given.CanSeek ? given : await BufferAsync(given, ct);
        byte[] magic = new byte[4];
        await file.ReadAtLeastAsync(magic, magic.Length, throwOnEndOfStream: false, ct);
        file.Position = 0;
        return magic switch
        {
            [0x1F, 0x8B, ..] => await BufferAsync(new GZipStream(file, CompressionMode.Decompress), ct),
            [0x28, 0xB5, 0x2F, 0xFD] => await BufferAsync(new ZstdSharp.DecompressionStream(file, leaveOpen: false), ct),
            [0xFD, (byte)'7', (byte)'z', (byte)'X'] or [(byte)'B', (byte)'Z', (byte)'h', >= (byte)'1' and <= (byte)'9'] =>
                throw new InvalidDataException("it is compressed with xz or bzip2; unpack it into a pipe, and use --from -"),
            _ => file,
        };
    }

    private static async Task<Stream> BufferAsync(Stream content, CancellationToken ct)
    {
        await using (content)
        {
            // Only its owner can read it, and without a name it is gone when the process ends.
            string name = Path.GetTempFileName();
            FileStream file = File.Open(name, FileMode.Open, FileAccess.ReadWrite, FileShare.Delete);
            File.Delete(name);
            await content.CopyToAsync(file, ct);
            file.Position = 0;
            return file;
        }
    }
}
