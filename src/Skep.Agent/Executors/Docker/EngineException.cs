using System.Net;
using System.Text.Json;
using Docker.DotNet;

namespace Skep.Agent.Executors.Docker;

/// <summary>The engine rejected a request; the message is the engine's own.</summary>
internal sealed class EngineException(HttpStatusCode statusCode, string message, Exception? cause = null) : Exception(message, cause)
{
    // Texts in an engine's errors while it shuts down, or if its containerd is not running.
    private static readonly string[] TransientErrors =
    [
        "is shutting down", "transport is closing", "error while dialing", "context canceled",
        "daemon is not ready", "containerd is not", "ttrpc: closed",
    ];

    public HttpStatusCode StatusCode => statusCode;

    /// <summary>Whether the same request may succeed later.</summary>
    public bool IsTransient =>
        statusCode is HttpStatusCode.ServiceUnavailable or HttpStatusCode.TooManyRequests or HttpStatusCode.GatewayTimeout
            || (statusCode == HttpStatusCode.InternalServerError
                && TransientErrors.Any(w => Message.Contains(w, StringComparison.OrdinalIgnoreCase)));

    public static EngineException From(DockerApiException e) => new(e.StatusCode, Words(e.ResponseBody, e.StatusCode), e);

    /// <summary>Gets the engine's message: <c>{"message": …}</c>, or Podman's <c>{"cause", "message", "response"}</c>.</summary>
    public static string Words(string? body, HttpStatusCode statusCode)
    {
        try
        {
            if (!string.IsNullOrWhiteSpace(body))
            {
                using var json = JsonDocument.Parse(body);
                if (json.RootElement.ValueKind == JsonValueKind.Object
                    && json.RootElement.TryGetProperty("message", out JsonElement message))
                {
                    return message.GetString() ?? body;
                }
            }
        }
        catch (JsonException)
        {
            // Not JSON: use the text itself.
        }

        return string.IsNullOrWhiteSpace(body) ? $"the engine returned {(int)statusCode} {statusCode}" : body.Trim();
    }
}
