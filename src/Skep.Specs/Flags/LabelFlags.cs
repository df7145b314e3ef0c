using Docker.Swarmkit.V1;
using Skep.Specs.Labels;
using F = Skep.Specs.Flags.ServiceFlags;

namespace Skep.Specs.Flags;

/// <summary>The flags whose value is that of a label. An empty value removes the label.</summary>
internal static class LabelFlags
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
        Write(F.Autoscale, SkepLabels.Autoscale, off: "off");
        Write(F.UpdateCanary, SkepLabels.Canary, off: "0");

        void Write(Flag flag, ServiceLabel label, string off = "")
        {
            if (flags.Text(flag, "") is { Length: > 0 } value && value != off)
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
