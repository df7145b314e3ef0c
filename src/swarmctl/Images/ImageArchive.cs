using System.Formats.Tar;
using System.Text.Json;
using ZstdSharp;

namespace Swarmctl.Images;

/// <summary>
/// Reads the output of <c>docker save</c> once, in the legacy or the OCI layout. The manifest comes last. A layer that its path identifies
/// is sent or skipped as it passes; the others wait in a temporary file, where unchanged ones are neither hashed nor decompressed.
/// </summary>
/// <param name="missing">The digests of the layers to send. They are removed as they are sent.</param>
/// <param name="send">Gets a layer's digest, its uncompressed content and its size.</param>
internal sealed class ImageArchive(LocalImage image, HashSet<string> missing, ArchiveSpool spool, Func<string, Stream, long, Task> send)
{
    private const int MaxJsonBytes = 8 * 1024 * 1024;
    private const int MaxEntries = 10_000;

    private readonly Dictionary<string, string> _links = [];

    // The legacy layout has a directory for each layer, whose file "json" names the directory of the layer below.
    private readonly Dictionary<string, int> _positions = [];

    /// <summary>Sends the missing layers, and returns the image's config.</summary>
    public async Task<byte[]> ReadAsync(Stream archive)
    {
        try
        {
            await ReadEntriesAsync(archive);
            (byte[] config, string[] paths) = Manifests().Select(m => (Config: Json(m.Config), m.Layers))
                .FirstOrDefault(m => m.Layers.Length == image.Layers.Count && IsConfig(m.Config)) is ({ } found, { } layers)
                ? (found, layers)
                : throw new InvalidDataException($"it has no manifest for the layers and the architecture {image.Architecture}");
            foreach ((string digest, string path) in image.Layers.Zip(paths.Select(Target)))
            {
                if (spool.Has(path) && missing.Remove(digest))
                {
                    (Stream content, long size) = spool.OpenLayer(path);
                    using (content)
                    {
                        await send(digest, content, size);
                    }
                }
            }
            return missing.Count == 0
                ? config
                : throw new InvalidDataException($"it lacks layer {missing.First()}; pull or build it again");
        }
        catch (Exception e) when (e is InvalidDataException or EndOfStreamException or FormatException or ZstdException or JsonException
            or KeyNotFoundException or NotSupportedException)
        {
            throw new UserException($"the engine's archive of image {image.Name} cannot be read: {e.Message}");
        }
    }

    private static string Normalized(string path) => path.StartsWith("./", StringComparison.Ordinal) ? path[2..] : path;

    private static JsonElement? Member(JsonElement? parent, string name, JsonValueKind kind) =>
        parent is { ValueKind: JsonValueKind.Object } found && found.TryGetProperty(name, out JsonElement value) && value.ValueKind == kind
            ? value
            : null;

    private static string? Text(JsonElement? parent, string name) => Member(parent, name, JsonValueKind.String)?.GetString();

    private static JsonElement[] Items(JsonElement? parent, string name) =>
        Member(parent, name, JsonValueKind.Array) is { } array ? [.. array.EnumerateArray()] : [];

    private static string BlobPath(JsonElement? descriptor) => "blobs/" + Text(descriptor, "digest")?.Replace(':', '/');

    // Null for a blob that only starts like JSON.
    private static JsonElement? Parse(byte[]? bytes)
    {
        try
        {
            return bytes is null ? null : JsonElement.Parse(bytes);
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private async Task ReadEntriesAsync(Stream archive)
    {
        using var reader = new TarReader(archive, leaveOpen: true);
        for (int count = 0; reader.GetNextEntry() is { } entry; count++)
        {
            if (count == MaxEntries)
            {
                throw new InvalidDataException($"it has more than {MaxEntries} entries");
            }
            string name = Normalized(entry.Name);
            if (entry.EntryType is TarEntryType.SymbolicLink or TarEntryType.HardLink)
            {
                // A repeated layer links to "../DIRECTORY/layer.tar".
                _links[name] = entry.LinkName.StartsWith("../", StringComparison.Ordinal)
                    ? entry.LinkName[3..]
                    : Normalized(entry.LinkName);
            }
            else if (entry.DataStream is { } content)
            {
                string? digest = DigestOf(name);
                if (digest is not null && missing.Remove(digest))
                {
                    await send(digest, content, entry.Length);
                }
                else if (digest is null && (missing.Count > 0 || entry.Length <= MaxJsonBytes))
                {
                    spool.Add(name, content);
                    NotePosition(name);
                }

                // The reader itself would skip in small steps.
                content.CopyTo(Stream.Null, 64 * 1024);
            }
        }
    }

    private string? DigestOf(string path) => path.Split('/') switch
    {
        [var directory, "layer.tar"] => _positions.TryGetValue(directory, out int at) ? image.Layers.ElementAtOrDefault(at) : null,
        ["blobs", var algorithm, var hash] when image.Layers.Contains($"{algorithm}:{hash}") => $"{algorithm}:{hash}",
        _ => null,
    };

    private void NotePosition(string path)
    {
        if (path.Split('/') is [var directory, "json"] && Parse(Json(path)) is { } layer)
        {
            if (Text(layer, "parent") is not { Length: > 0 } parent)
            {
                _positions[directory] = 0;
            }
            else if (_positions.TryGetValue(parent, out int below))
            {
                _positions[directory] = below + 1;
            }
        }
    }

    // Docker's own manifest, then those of all platforms and attestations.
    private IEnumerable<(string Config, string[] Layers)> Manifests()
    {
        if (Parse(Json("manifest.json")) is { ValueKind: JsonValueKind.Array } images)
        {
            foreach (JsonElement listed in images.EnumerateArray())
            {
                yield return (Text(listed, "Config") ?? "", [.. Items(listed, "Layers").Select(static path => path.ToString())]);
            }
        }
        foreach (string name in spool.Names.Where(static name => name.StartsWith("blobs/", StringComparison.Ordinal)))
        {
            JsonElement? manifest = Parse(Json(name));
            if (Member(manifest, "config", JsonValueKind.Object) is { } config)
            {
                yield return (BlobPath(config), [.. Items(manifest, "layers").Select(static layer => BlobPath(layer))]);
            }
        }
    }

    private bool IsConfig(byte[]? bytes) => Parse(bytes) is { } config && (Text(config, "architecture") ?? "") == image.Architecture
        && Items(Member(config, "rootfs", JsonValueKind.Object), "diff_ids").Select(static id => id.ToString()).SequenceEqual(image.Layers);

    private byte[]? Json(string path) => spool.ReadJson(Target(path), MaxJsonBytes);

    private string Target(string path) => _links.GetValueOrDefault(Normalized(path), Normalized(path));
}
