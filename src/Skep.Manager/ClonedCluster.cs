using Docker.Swarmkit.V1;
using Google.Protobuf;
using Skep.Manager.Alerts;
using Skep.Manager.Orchestration;
using Skep.Manager.Routing;
using Skep.V1;

namespace Skep.Manager;

/// <summary>
/// A cluster from <c>--restore-as-new</c> has the original's secrets, and may run beside it. So it must not repeat the
/// original's jobs, alert its receivers, or order its certificates.
/// </summary>
public static class ClonedCluster
{
    /// <summary>Changes the records of several areas, so it stands outside them.</summary>
    public static void SuspendSideEffects(StoreSnapshot store)
    {
        // Ended tasks are the only record that a job has run.
        List<SwarmTask> results = [.. store.Tasks.Where(static task => task.JobIteration is not null && task.HasEnded())];
        store.Tasks.Clear();
        store.Tasks.Add(results);

        var versions = store.Services.ToDictionary(static s => s.Id, static s => s.SpecVersion?.Index ?? 0);
        List<Resource> kept = [.. store.Resources.Where(static resource => StoredReceivers.Kind.KeyOf(resource) is null)];
        foreach (Resource resource in kept)
        {
            if (JobSchedules.Stored.Read(resource) is (string serviceId, JobSchedule schedule))
            {
                schedule.ClonedSpecVersion = versions.GetValueOrDefault(serviceId);
                resource.Payload.Value = schedule.ToByteString();
            }
            else if (StoredSettings.Read(resource) is { } settings)
            {
                settings.AcmeDirectory = "";
                resource.Payload.Value = settings.ToByteString();
            }
        }
        store.Resources.Clear();
        store.Resources.Add(kept);
    }
}
