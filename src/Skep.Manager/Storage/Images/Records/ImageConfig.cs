using System.Text.Json;
using Skep.V1;

namespace Skep.Manager.Images;

/// <summary>Reads an image's config (source: opencontainers/image-spec config.md). Pure.</summary>
internal static class ImageConfig
{
    private static readonly JsonDocumentOptions Options = new() { MaxDepth = 32, AllowDuplicateProperties = false };

    /// <summary>The record of an image, without its size.</summary>
    /// <exception cref="Grpc.Core.RpcException">The config is invalid, or has other layers.</exception>
    public static StoredImage Parse(ReadOnlyMemory<byte> json, string digest, IReadOnlyList<string> layers)
    {
        try
        {
            using var document = JsonDocument.Parse(json, Options);
            JsonElement root = document.RootElement;

            // An image without layers has no list, or null.
            IEnumerable<string?> declared = Member(Member(root, "rootfs"), "diff_ids") is { ValueKind: JsonValueKind.Array } ids
                ? ids.EnumerateArray().Select(static id => id.GetString())
                : [];
            return declared.SequenceEqual(layers)
                ? new() { Digest = digest, LayerDigests = { layers }, Os = Word(root, "os"), Architecture = Word(root, "architecture") }
                : throw new JsonException("its rootfs.diff_ids differ from the layers of the push");
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            throw Refusal.Invalid($"invalid image config {digest}: {Api.UserText.Short(e.Message)}");
        }
    }

    // Docker's parser ignores the case of names, so it could read another member than this one.
    private static JsonElement? Member(JsonElement? parent, string name) =>
        parent?.EnumerateObject().Where(p => p.Name.Equals(name, StringComparison.OrdinalIgnoreCase)).ToArray() switch
        {
            null or [] => null,
            [var member] => member.Value,
            _ => throw new JsonException($"it has {name} twice"),
        };

    private static string Word(JsonElement root, string name) =>
        (Member(root, name)?.GetString() ?? "") is { Length: <= 32 } word && word.All(static c => char.IsAsciiLetterOrDigit(c) || c == '_')
            ? word
            : throw new JsonException($"its {name} must have at most 32 letters, digits or underscores");
}
