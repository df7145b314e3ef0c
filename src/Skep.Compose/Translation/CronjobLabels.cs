using Skep.Specs.Labels;

namespace Skep.Compose.Translation;

/// <summary>Translates the labels of swarm-cronjob into a scheduled job.</summary>
internal static class CronjobLabels
{
    private const string Prefix = "swarm.cronjob.";

    public static void Apply(ServiceDraft service)
    {
        var given = service["deploy"]["labels"].Entries.Concat(service["labels"].Entries)
            .Where(static label => label.Key.StartsWith(Prefix, StringComparison.Ordinal))
            .DistinctBy(static label => label.Key).ToDictionary(static label => label.Key[Prefix.Length..]);
        if (given.GetValueOrDefault("enable") is not { } enable || !IsTrue(enable))
        {
            return;
        }

        // A swarm-cronjob that is still deployed must not act on the service too.
        IDictionary<string, string> labels = service.Spec.Annotations.Labels;
        foreach (Setting label in given.Values)
        {
            labels.Remove(label.Key);
            service.Container.Labels.Remove(label.Key);
        }
        Setting? schedule = given.GetValueOrDefault("schedule");
        if (service.IsScheduled)
        {
            schedule?.Warning($"ignored: {SkepLabels.Schedule.Name} applies");
        }
        else if (schedule is null)
        {
            enable.Error($"the job has no schedule; add the label {Prefix}schedule");
        }
        else
        {
            ApplySchedule(service, schedule);
        }
        service.CronjobReplicas = given.GetValueOrDefault("replicas")?.Count ?? 1;
        if (given.GetValueOrDefault("skip-running") is { } skip && !IsTrue(skip))
        {
            skip.Warning("ignored: a scheduled time is always skipped while the last run is in progress");
        }
        foreach (string other in given.Keys.Except(["enable", "schedule", "replicas", "skip-running"]))
        {
            given[other].Warning("ignored: scheduled jobs have no such setting");
        }
    }

    private static void ApplySchedule(ServiceDraft service, Setting schedule)
    {
        string expression = schedule.Text ?? "";
        if (expression.Split(['=', ' '], 3) is ["CRON_TZ" or "TZ", var zone, var rest])
        {
            Set(SkepLabels.TimeZone, zone);
            expression = rest;
        }
        Set(SkepLabels.Schedule, expression);

        void Set(ServiceLabel label, string value)
        {
            service.Spec.Annotations.Labels[label.Name] = value;
            service.For($"annotations.labels.{label.Name}", schedule);
        }
    }

    // Go's booleans include these short forms.
    private static bool IsTrue(Setting label) =>
        label.Text is "1" or "t" or "T" || (label.Text is not ("0" or "f" or "F") && label.Flag == true);
}
