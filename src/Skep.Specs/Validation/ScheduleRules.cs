using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Specs.Labels;
using Skep.Specs.Schedules;
using Skep.V1;

namespace Skep.Specs.Validation;

/// <summary>The rules for scheduled jobs.</summary>
public static class ScheduleRules
{
    private static readonly string ScheduleField = $"annotations.labels.{SkepLabels.Schedule.Name}";
    private static readonly string ZoneField = $"annotations.labels.{SkepLabels.TimeZone.Name}";

    /// <summary>Rejects a schedule if a manager would ignore it, and run the job immediately.</summary>
    public static void CheckManagers(ServiceSpec spec, IEnumerable<Node> nodes, SpecErrors errors)
    {
        if (SkepLabels.Requested(spec).IsScheduled && HostOptionRules.WhyNotAdmitted(SkepLabels.Schedule, nodes) is { } why)
        {
            errors.Add(ScheduleField, why, StatusCode.FailedPrecondition);
        }
    }

    /// <summary>Rejects a time zone that this machine does not know.</summary>
    public static void CheckZone(ServiceSpec spec, SpecErrors errors)
    {
        var labels = SkepLabels.Requested(spec);
        if (labels[SkepLabels.Schedule] is { } schedule && CronSchedule.ErrorOf(schedule, labels[SkepLabels.TimeZone] ?? "") is { } error)
        {
            errors.Add(ZoneField, error);
        }
    }

    internal static void Check(ServiceSpec spec, SpecErrors errors)
    {
        bool hasSchedule = spec.Annotations?.Labels.ContainsKey(SkepLabels.Schedule.Name) == true;
        errors.AddIf(
            hasSchedule && !spec.IsJob(),
            ScheduleField,
            "only jobs can have a schedule: create the service with the mode replicated-job or global-job");
        errors.AddIf(
            !hasSchedule && SkepLabels.Requested(spec)[SkepLabels.TimeZone] is not null,
            ZoneField,
            "the time zone applies only to a schedule: add one, or set TZ in the environment to change the tasks' zone");
    }

    internal static IEnumerable<SpecProblem> Warnings(ServiceSpec before, ServiceSpec after)
    {
        if (SkepLabels.Requested(before).IsScheduled && after.Annotations?.Labels.ContainsKey(SkepLabels.Schedule.Name) == false)
        {
            yield return new()
            {
                Field = ScheduleField,
                Message = "without a schedule, the job runs now and at every update; to suspend a schedule, scale the job to 0",
            };
        }
    }
}
