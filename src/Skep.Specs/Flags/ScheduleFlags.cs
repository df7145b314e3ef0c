using Docker.Swarmkit.V1;
using Skep.Specs.Labels;
using F = Skep.Specs.Flags.ServiceFlags;

namespace Skep.Specs.Flags;

/// <summary><c>--schedule</c> and <c>--time-zone</c>.</summary>
internal static class ScheduleFlags
{
    public static void Merge(GivenFlags flags, ServiceSpec spec)
    {
        if (flags.Has(F.Schedule) && flags.Text(F.Schedule, "") == "")
        {
            // An unset shell variable must not create a service that runs the job's command continuously.
            if (spec.ModeCase == ServiceSpec.ModeOneofCase.None)
            {
                throw new FlagException(F.Schedule, "--schedule is empty: expected a cron expression such as '0 3 * * *'");
            }
            spec.Annotations.Labels.Remove(SkepLabels.TimeZone.Name);
        }
        Write(F.Schedule, SkepLabels.Schedule);
        Write(F.TimeZone, SkepLabels.TimeZone);

        void Write(Flag flag, ServiceLabel label)
        {
            if (flags.Text(flag, "") is { Length: > 0 } value)
            {
                spec.Annotations.Labels[label.Name] = label.Validate!(value) is { } error ? throw new FlagException(flag, error) : value;
            }
            else if (flags.Has(flag))
            {
                spec.Annotations.Labels.Remove(label.Name);
            }
        }
    }
}
