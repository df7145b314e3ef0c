using System.Globalization;
using System.Text.Json.Nodes;
using Docker.DotNet.Models;

namespace Skep.Agent.Executors.Docker;

/// <summary>Tells a container that has finished from one that has exited with 0 on a stop signal, by the engine's events.</summary>
internal static class ContainerExit
{
    // SIGINT, SIGQUIT and SIGTERM. Other signals often ask for a reload.
    private static readonly string[] StopSignals = ["2", "3", "15"];

    /// <param name="grace">A container that exits this soon after any signal counts as stopped.</param>
    /// <param name="wasWatched">False if the engine may have restarted unnoticed since the container was running.</param>
    /// <exception cref="TaskTemporaryException">The engine does not respond.</exception>
    public static async Task<bool> WasStoppedAsync(
        ContainerInspectResponse container, TimeSpan grace, bool wasWatched, EngineServices services, CancellationToken ct)
    {
        if (await services.Engine.IsPodmanAsync(ct) && await WasStoppedByUserAsync(container.ID, services.Engine, ct))
        {
            return true;
        }

        var startedAt = DateTimeOffset.Parse(container.State!.StartedAt, CultureInfo.InvariantCulture);
        var finishedAt = DateTimeOffset.Parse(container.State.FinishedAt, CultureInfo.InvariantCulture);
        List<Event> events = await ListAsync(container.ID, startedAt, services, ct);
        long recent = (finishedAt - grace).ToUnixTimeSeconds();
        if (events.Exists(e => e.Kind == "stop" || (e.Kind == "kill" && (e.Time >= recent || StopSignals.Contains(e.Signal)))))
        {
            return true;
        }

        // An engine keeps its events in memory. Without the exit among them, the engine has restarted while nothing was watching.
        return !wasWatched && !events.Exists(static e => e.Kind is "die" or "died");
    }

    // Podman writes the event of a stop only after the exit. Version 4.3 may write none, and lacks this field.
    private static async Task<bool> WasStoppedByUserAsync(string id, EngineClient engine, CancellationToken ct)
    {
        try
        {
            JsonObject container = await engine.SendAsync(HttpMethod.Get, $"{EngineClient.Libpod}/containers/{id}/json", null, ct);
            return (bool?)container["State"]?["StoppedByUser"] == true;
        }
        catch (EngineException e)
        {
            throw new TaskTemporaryException($"inspecting the container failed: {e.Message}", e);
        }
    }

    private static async Task<List<Event>> ListAsync(string id, DateTimeOffset since, EngineServices services, CancellationToken ct)
    {
        TimeProvider time = services.Options.Time;
        string filters = Uri.EscapeDataString($$"""{"container":["{{id}}"]}""");
        try
        {
            using HttpResponseMessage response = await services.Engine
                .StreamAsync($"/events?since={Format(since)}&until={Format(time.GetUtcNow())}&filters={filters}", ct)
                .WaitAsync(EngineClient.RequestTimeout, time, ct);
            string lines = await response.Content.ReadAsStringAsync(ct).WaitAsync(EngineClient.RequestTimeout, time, ct);
            return [.. lines.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(static line => Event.Of(JsonNode.Parse(line)))];
        }
        catch (Exception e) when (e is EngineException or IOException or HttpRequestException or TimeoutException)
        {
            throw new TaskTemporaryException($"reading the engine's events failed: {e.Message}", e);
        }
    }

    private static string Format(DateTimeOffset time) =>
        (time.ToUnixTimeMilliseconds() / 1000m).ToString("0.000", CultureInfo.InvariantCulture);

    private sealed record Event(string Kind, long Time, string Signal)
    {
        public static Event Of(JsonNode? json) =>
            new((string?)json?["Action"] ?? "", (long?)json?["time"] ?? 0, (string?)json?["Actor"]?["Attributes"]?["signal"] ?? "");
    }
}
