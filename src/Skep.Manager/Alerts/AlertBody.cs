using System.Text;
using System.Text.Json.Nodes;
using Skep.V1;

namespace Skep.Manager.Alerts;

/// <summary>One message about an incident.</summary>
/// <param name="IsEnd">Whether it reports the end. The start may be sent after the incident has ended.</param>
/// <param name="ConsoleUrl">Null if no manager serves the console.</param>
internal sealed record Alert(Incident Incident, bool IsEnd, string ClusterId, string? ConsoleUrl)
{
    public string Status => IsEnd ? "resolved" : "firing";

    /// <summary>The same in every attempt.</summary>
    public string Id => $"{Incident.Id}-{Status}";

    public string Link => ConsoleUrl is null ? "" : $"{ConsoleUrl}/#/{Incident.Page}";
}

/// <summary>Formats an alert for each type of receiver. Pure.</summary>
internal static class AlertBody
{
    // Alertmanager resolves an alert at its end time, so that must outlast a loss of the quorum.
    private static readonly TimeSpan AlertmanagerLease = TimeSpan.FromDays(1);

    public static string Of(Alert alert, AlertReceiver.Types.Type type, DateTimeOffset now) => type switch
    {
        AlertReceiver.Types.Type.Slack => Slack(alert).ToJsonString(),
        AlertReceiver.Types.Type.Alertmanager => $"[{Alertmanager(alert, now).ToJsonString()}]",
        _ => Webhook(alert).ToJsonString(),
    };

    private static JsonObject Webhook(Alert alert) => new()
    {
        ["version"] = 1,
        ["incident_id"] = alert.Incident.Id,
        ["status"] = alert.Status,
        ["cluster_id"] = alert.ClusterId,
        ["kind"] = alert.Incident.Kind,
        ["subject"] = alert.Incident.Subject,
        ["summary"] = alert.Incident.Summary,
        ["fix"] = alert.Incident.Fix,
        ["link"] = alert.Link,
        ["started_at"] = alert.Incident.StartedAt.ToDateTime(),
        ["ended_at"] = alert.IsEnd ? alert.Incident.EndedAt.ToDateTime() : (DateTime?)null,
    };

    // Slack reads mentions and links in angle brackets even without markup, and Mattermost reads a bare @channel.
    private static JsonObject Slack(Alert alert)
    {
        Incident incident = alert.Incident;
        string what = $"{incident.Kind} {incident.Subject}: {incident.Summary}";
        string text = new StringBuilder(alert.IsEnd ? $"Resolved, {what}" : $"Incident, {what}\nFix: {incident.Fix}")
            .Replace("&", "&amp;").Replace("<", "&lt;").Replace(">", "&gt;").Replace("@", "@\u200b").ToString();
        return new() { ["text"] = $"{text}\n{$"{alert.Link} (incident {incident.Id})".TrimStart()}", ["mrkdwn"] = false };
    }

    private static JsonObject Alertmanager(Alert alert, DateTimeOffset now)
    {
        var body = new JsonObject
        {
            ["labels"] = new JsonObject
            {
                ["alertname"] = "SkepIncident",
                ["cluster_id"] = alert.ClusterId,
                ["incident_id"] = alert.Incident.Id,
                ["kind"] = alert.Incident.Kind,
                ["subject"] = alert.Incident.Subject,
            },
            ["annotations"] = new JsonObject { ["summary"] = alert.Incident.Summary, ["description"] = alert.Incident.Fix },
            ["startsAt"] = alert.Incident.StartedAt.ToDateTime(),
            ["endsAt"] = alert.Incident.EndedAt?.ToDateTime() ?? (now + AlertmanagerLease).UtcDateTime,
        };
        if (alert.Link.Length > 0)
        {
            body["generatorURL"] = alert.Link;
        }
        return body;
    }
}
