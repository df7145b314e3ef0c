using System.Net;
using System.Text.Json.Nodes;
using Docker.DotNet.Models;

namespace Skep.Agent.Executors.Docker.Images;

/// <summary>Finds the layers that a load can leave out.</summary>
internal static class EngineLayers
{
    // The newest images are the likeliest to share layers with a new one.
    private const int MaxInspected = 64;

    /// <summary>The number of an image's lowest layers that another image in the engine has, in the same order.</summary>
    public static async Task<int> CountPresentAsync(EngineClient engine, string[] layers, CancellationToken ct)
    {
        // The containerd store needs the file of every layer.
        SystemInfoResponse info = await engine.CallAsync((c, token) => c.System.GetSystemInfoAsync(token), ct);
        IEnumerable<string> status = info.DriverStatus?.SelectMany(static pair => pair) ?? [];
        if (status.Any(static text => text.StartsWith("io.containerd", StringComparison.Ordinal)))
        {
            return 0;
        }

        IList<ImagesListResponse> images = await engine.CallAsync((c, token) => c.Images.ListImagesAsync(new(), token), ct);
        int most = 0;
        foreach (ImagesListResponse image in images.OrderByDescending(static image => image.Created).Take(MaxInspected))
        {
            try
            {
                JsonObject found = await engine.SendAsync(HttpMethod.Get, $"/images/{image.ID}/json", null, ct);
                JsonArray theirs = found["RootFS"]?["Layers"] as JsonArray ?? [];
                most = Math.Max(most, layers.Zip(theirs).TakeWhile(static pair => pair.First == (string?)pair.Second).Count());
            }
            catch (EngineException e) when (e.StatusCode == HttpStatusCode.NotFound)
            {
                // It has been removed since it was listed.
            }
        }

        return most;
    }
}
