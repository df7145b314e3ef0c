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
    public string Id => IsEnd || Incident.Escalations == 0 ? $"{Incident.Id}-{Status}" : $"{Incident.Id}-{Status}-{Incident.Escalations}";

    public string Severity => Incident.Severity == ProblemSeverity.Critical ? "critical" : "warning";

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
        AlertReceiver.Types.Type.Alertmanager => Alertmanager(alert, now).ToJsonString(),
        _ => Webhook(alert).ToJsonString(),
    };

    private static JsonObject Webhook(Alert alert) => new()
    {
        ["version"] = 1,
        ["incident_id"] = alert.Incident.Id,
        ["status"] = alert.Status,
        ["severity"] = alert.Severity,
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
        string title = incident.Severity == ProblemSeverity.Critical ? "Incident (critical)" : "Incident";
        string text = new StringBuilder(alert.IsEnd ? $"Resolved, {what}" : $"{title}, {what}\nFix: {incident.Fix}")
            .Replace("&", "&amp;").Replace("<", "&lt;").Replace(">", "&gt;").Replace("@", "@\u200b").ToString();
        return new() { ["text"] = $"{text}\n{$"{alert.Link} (incident {incident.Id})".TrimStart()}", ["mrkdwn"] = false };
    }

    // Alertmanager notifies of new labels only, so another severity is another alert, and the earlier one must end.
    private static JsonArray Alertmanager(Alert alert, DateTimeOffset now)
    {
        DateTime end = alert.Incident.EndedAt?.ToDateTime() ?? (now + AlertmanagerLease).UtcDateTime;

        // An incident from an earlier release has begun without that label.
        bool hasSeverity = alert.Incident.Severity != ProblemSeverity.NoSeverity;
        JsonNode current = AlertmanagerAlert(alert, hasSeverity ? alert.Severity : null, end);
        if (!alert.Incident.HasChangedSeverity)
        {
            return new(current);
        }
        string other = alert.Incident.Severity == ProblemSeverity.Critical ? "warning" : "critical";
        return new(current, AlertmanagerAlert(alert, other, now.UtcDateTime), AlertmanagerAlert(alert, null, now.UtcDateTime));
    }

    private static JsonObject AlertmanagerAlert(Alert alert, string? severity, DateTime end)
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
            ["endsAt"] = end,
        };
        if (severity is not null)
        {
            body["labels"]!["severity"] = severity;
        }
        if (alert.Link.Length > 0)
        {
            body["generatorURL"] = alert.Link;
        }
        return body;
    }
}
