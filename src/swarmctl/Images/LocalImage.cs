using System.Text.Json;

namespace Swarmctl.Images;

/// <summary>An image in the user's engine.</summary>
/// <param name="Id">The digest of its config; in the containerd store, that of its index or manifest.</param>
/// <param name="Layers">The digests of the uncompressed layers, the lowest first.</param>
internal sealed record LocalImage(string Name, string Id, string Architecture, IReadOnlyList<string> Layers)
{
    private const int MaxDescriptionBytes = 8 * 1024 * 1024;

    private static readonly TimeSpan InspectTimeout = TimeSpan.FromMinutes(1);

    // Docker's classic store writes the whole image to a temporary directory before it sends the first byte.
    private static readonly TimeSpan ExportTimeout = TimeSpan.FromMinutes(15);

    public static LocalImage Inspect(DockerCommand docker, string name, CancellationToken ct)
    {
        string failure = $"cannot inspect image {name}";
        using Stream output = docker.Read(["image", "inspect", "--", name], failure, InspectTimeout, ct);
        byte[] text = GC.AllocateUninitializedArray<byte>(MaxDescriptionBytes);
        int length = output.ReadAtLeast(text, text.Length, throwOnEndOfStream: false);
        try
        {
            using var json = JsonDocument.Parse(text.AsMemory(0, length));
            JsonElement image = json.RootElement[0];

            // Podman omits the algorithm.
            string id = image.GetProperty(nameof(Id)).GetString() ?? "";
            return new(
                name,
                id.Contains(':', StringComparison.Ordinal) ? id : "sha256:" + id,
                image.GetProperty(nameof(Architecture)).GetString() ?? "",
                image.GetProperty("RootFS").TryGetProperty(nameof(Layers), out JsonElement layers) ? Texts(layers) : []);
        }
        catch (Exception e) when (e is JsonException or KeyNotFoundException or InvalidOperationException or IndexOutOfRangeException)
        {
            throw new UserException($"{failure}: docker did not print an image's description: {e.Message}");
        }
    }

    /// <summary>The strings of a JSON array, which may be null.</summary>
    public static string[] Texts(JsonElement array) =>
        array.ValueKind == JsonValueKind.Null ? [] : [.. array.EnumerateArray().Select(static item => item.GetString() ?? "")];

    /// <summary>Streams its archive. It names the image by ID, because the name may have moved since the inspection.</summary>
    public Stream Export(DockerCommand docker, CancellationToken ct) =>
        docker.Read(["image", "save", "--", Id], $"cannot export image {Name}", ExportTimeout, ct);
}
