using System.Buffers.Binary;
using System.Text;
using System.Text.Json.Nodes;

namespace Skep.Agent.Executors.Docker.Images;

/// <summary>
/// Writes the tar archive for <c>POST /images/load</c> while its layers arrive. The manifest comes last, so an engine can make no image
/// until every layer is verified.
/// </summary>
internal static class LoadArchive
{
    private const int BlockBytes = 512;
    private const long MaxLayerBytes = 1L << 40;
    private const string ConfigPath = "config.json";

    /// <param name="layers">The digests of all layers, the lowest first.</param>
    /// <param name="presentCount">The number of lowest layers that the engine has, and whose files it will not open.</param>
    public static async Task WriteAsync(
        Stream tar, string tag, byte[] config, string[] layers, int presentCount, BlobFetcher blobs, CancellationToken ct)
    {
        foreach (string digest in layers.Skip(presentCount).Distinct())
        {
            long size = 0;
            await blobs.CopyAsync(digest, MaxLayerBytes, bytes => WriteAsync(Header(PathOf(digest), size = bytes)), tar, ct);
            await WriteAsync(Padding(size));
        }

        var manifest = new JsonObject
        {
            ["Config"] = ConfigPath,
            ["RepoTags"] = new JsonArray((JsonNode)tag),
            ["Layers"] = new JsonArray([.. layers.Select(static digest => (JsonNode)PathOf(digest))]),
        };
        await WriteFileAsync(ConfigPath, config);
        await WriteFileAsync("manifest.json", Encoding.UTF8.GetBytes($"[{manifest.ToJsonString()}]"));
        await WriteAsync(new byte[2 * BlockBytes]);

        Task WriteFileAsync(string path, byte[] content) =>
            WriteAsync([.. Header(path, content.Length), .. content, .. Padding(content.Length)]);

        Task WriteAsync(byte[] bytes) => tar.WriteAsync(bytes, CancellationToken.None).AsTask().WaitAsync(ct);
    }

    private static string PathOf(string digest) => digest["sha256:".Length..] + ".tar";

    private static byte[] Padding(long size) => new byte[-size & (BlockBytes - 1)];

    // TarWriter needs an entry's content as a seekable stream. This is GNU's header, whose binary size has no limit of 8 GiB.
    private static byte[] Header(string path, long size)
    {
        byte[] header = new byte[BlockBytes];
        Encoding.ASCII.GetBytes(path, header);
        "0000600\00000000\00000000\0"u8.CopyTo(header.AsSpan(100)); // mode, owner, group
        header[124] = 0x80;
        BinaryPrimitives.WriteInt64BigEndian(header.AsSpan(128), size);
        "00000000000\0        0"u8.CopyTo(header.AsSpan(136)); // time, blanks for the checksum, type
        "ustar  \0"u8.CopyTo(header.AsSpan(257));
        Encoding.ASCII.GetBytes(Convert.ToString(header.Sum(static b => b), 8).PadLeft(6, '0') + '\0', header.AsSpan(148));
        return header;
    }
}
