using System.Text.Json.Nodes;
using Google.Protobuf.WellKnownTypes;
using Skep.Manager.Alerts;
using Skep.Manager.Tests.Routing;
using Skep.V1;
using Kind = Skep.V1.AlertReceiver.Types.Type;

namespace Skep.Manager.Tests.Alerts;

public sealed class The_messages_for_a_receiver
{
    private static readonly DateTimeOffset Start = DateTimeOffset.UnixEpoch.AddYears(50);

    [Fact]
    public void Come_in_order_and_leave_out_what_ended_before_it_was_added() => Assert.Equal(
        ["a firing", "a resolved", "b firing"], Attempts(Kind.Webhook, 600, _ => true, Of("b", 3), Of("a", 1, end: 2), Of("old", -9, -5)));

    [Fact]
    public void Are_retried_less_and_less_often_and_for_one_day_and_block_no_other()
    {
        List<string> attempts = Attempts(Kind.Webhook, 2 * 86_400, id => id != "bad", Of("bad", 1, end: 2), Of("good", 3));
        Assert.Equal("good firing", attempts[1]);
        Assert.InRange(attempts.Count, 1_400, 1_460);
    }

    [Fact]
    public void Are_repeated_each_minute_for_Alertmanager() =>
        Assert.Equal(10, Attempts(Kind.Alertmanager, 600, _ => true, Of("a", 1)).Count);

    [Fact]
    public void Keep_text_from_users_as_text()
    {
        const string Text = "\"} <!channel> @here <https://evil.test|click>";
        var alert = new Alert(new(Of("a", 0).Incident) { Subject = Text, Page = "nodes" }, IsEnd: false, "cluster", "https://skep.test");
        JsonNode Body(Kind type) => JsonNode.Parse(AlertBody.Of(alert, type, Start))!;

        Assert.Equal(Text, (string?)Body(Kind.Webhook)["subject"]);
        Assert.Equal(Text, (string?)Body(Kind.Alertmanager)[0]!["labels"]!["subject"]);
        Assert.DoesNotMatch("<|>|@here", (string?)Body(Kind.Slack)["text"]);
        Assert.Contains("https://skep.test/#/nodes", (string?)Body(Kind.Slack)["text"]);
    }

    [Fact]
    public void Tell_an_incident_that_has_got_worse_from_its_first_message()
    {
        var first = new Alert(new(Of("a", 0).Incident) { Severity = ProblemSeverity.Warning }, IsEnd: false, "cluster", null);
        Alert worse = first with
        {
            Incident = new(first.Incident) { Severity = ProblemSeverity.Critical, Escalations = 1, HasChangedSeverity = true },
        };

        JsonArray alerts = JsonNode.Parse(AlertBody.Of(worse, Kind.Alertmanager, Start))!.AsArray();

        Assert.NotEqual(first.Id, worse.Id);
        Assert.Equal("critical", (string?)JsonNode.Parse(AlertBody.Of(worse, Kind.Webhook, Start))!["severity"]);
        Assert.Equal(
            [("critical", true), ("warning", false), (null, false)],
            alerts.Select(static alert => ((string?)alert!["labels"]!["severity"], (DateTime)alert["endsAt"]! > Start.UtcDateTime)));
    }

    private static StoredIncident Of(string id, int start, int? end = null) => new()
    {
        Incident = new() { Id = id, StartedAt = At(start), EndedAt = end is { } seconds ? At(seconds) : null },
    };

    private static Timestamp At(int seconds) => Start.AddSeconds(seconds).ToTimestamp();

    private static List<string> Attempts(Kind type, int seconds, Func<string, bool> accepts, params StoredIncident[] incidents)
    {
        var queue = new ReceiverQueue(new() { Id = "r", Receiver = new() { Type = type, CreatedAt = At(0) } });
        List<string> attempts = [];
        foreach (DateTimeOffset now in Enumerable.Range(10, seconds).Select(static s => Start.AddSeconds(s)))
        {
            if (queue.Next(incidents, now) is var (incident, isEnd))
            {
                attempts.Add($"{incident.Id} {(isEnd ? "resolved" : "firing")}");
                queue.Note(incident, accepts(incident.Id) ? null : "rejected", now);
                StoredIncident stored = incidents.First(s => s.Incident == incident);
                (isEnd ? stored.EndDelivered : stored.StartDelivered).Add(accepts(incident.Id) ? ["r"] : []);
            }
        }
        return attempts;
    }
}
