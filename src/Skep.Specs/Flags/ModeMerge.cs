using Docker.Swarmkit.V1;
using Skep.Specs.Labels;
using F = Skep.Specs.Flags.ServiceFlags;

namespace Skep.Specs.Flags;

/// <summary>The mode of a service: how many tasks it has, and whether it is a job.</summary>
public static class ModeMerge
{
    internal static void Merge(GivenFlags flags, ServiceSpec spec)
    {
        if (spec.ModeCase == ServiceSpec.ModeOneofCase.None)
        {
            switch (!flags.Has(F.Mode) && SkepLabels.Requested(spec).IsScheduled ? "replicated-job" : flags.Choice(F.Mode))
            {
                case "global":
                    spec.Global = new();
                    break;
                case "global-job":
                    spec.GlobalJob = new();
                    break;
                case "replicated-job":
                    ulong count = flags.Number(F.Replicas, 1UL);
                    spec.ReplicatedJob = new() { TotalCompletions = count, MaxConcurrent = count };
                    break;
                default:
                    spec.Replicated = new() { Replicas = 1 };
                    break;
            }
        }
        if (flags.Has(F.Replicas))
        {
            ulong replicas = flags.Number(F.Replicas, 0UL);
            if (spec.ReplicatedJob is { } job)
            {
                job.TotalCompletions = replicas;
            }
            else
            {
                (spec.Replicated ?? throw new FlagException(
                    F.Replicas, "--replicas can only be specified in --mode replicated")).Replicas = replicas;
            }
        }
        if (flags.Has(F.MaxConcurrent))
        {
            ReplicatedJob concurrent = spec.ReplicatedJob
                ?? throw new FlagException(F.MaxConcurrent, "--max-concurrent can only be specified in --mode replicated-job");
            concurrent.MaxConcurrent = flags.Number(F.MaxConcurrent, 0UL);
        }
    }

    /// <summary>Whether the service is a job, whose tasks run to completion.</summary>
    public static bool IsJob(ServiceSpec spec) =>
        spec.ModeCase is ServiceSpec.ModeOneofCase.ReplicatedJob or ServiceSpec.ModeOneofCase.GlobalJob;
}
