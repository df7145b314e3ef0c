using System.Net;
using System.Text.Json.Nodes;
using Docker.DotNet.Models;

namespace Skep.Agent.Executors.Docker.Images;

/// <summary>The engine's requests about the images that it has.</summary>
internal static class EngineImages
{
    /// <summary>The id and the names of an image; null if the engine does not have it.</summary>
    /// <param name="image">A name or an id.</param>
    public static async Task<PulledImage?> FindImageAsync(this EngineClient engine, string image, CancellationToken ct)
    {
        try
        {
            JsonObject found = await engine.SendAsync(HttpMethod.Get, $"/images/{Uri.EscapeDataString(image)}/json", null, ct);
            IEnumerable<string> Names(string field) => (found[field] as JsonArray ?? []).Select(static name => (string)name!);
            return (string?)found["Id"] is { } id ? new(id, [.. Names("RepoTags"), .. Names("RepoDigests")]) : null;
        }
        catch (EngineException e) when (e.StatusCode is HttpStatusCode.NotFound or HttpStatusCode.BadRequest)
        {
            return null;
        }
    }

    public static async Task<HashSet<string>> ImageIdsAsync(this EngineClient engine, CancellationToken ct) =>
    [
        .. (await engine.CallAsync((c, token) => c.Images.ListImagesAsync(new ImagesListParameters { All = true }, token), ct))
            .Select(static image => image.ID),
    ];

    /// <summary>Loads an archive in the format of <c>docker save</c>.</summary>
    public static async Task LoadImageAsync(
        this EngineClient engine, Func<Stream, CancellationToken, Task> write, TimeSpan timeout, CancellationToken ct)
    {
        // Some engines report an error as a line of a successful response.
        string response = await engine.UploadAsync("/images/load?quiet=1", write, timeout, ct);
        foreach (string line in response.Split('\n').Where(static line => line.StartsWith('{')))
        {
            JsonNode message = JsonNode.Parse(line)!;
            if ((message["errorDetail"]?["message"] ?? message["error"]) is { } error)
            {
                throw new EngineException(HttpStatusCode.InternalServerError, error.ToString());
            }
        }
    }

    /// <summary>Removes an image without force: the engine refuses if a container or another image needs it.</summary>
    public static Task RemoveImageAsync(this EngineClient engine, string id, CancellationToken ct) =>
        engine.CallAsync((c, token) => c.Images.DeleteImageAsync(id, new ImageDeleteParameters { NoPrune = true }, token), ct);
}
