using Docker.Swarmkit.V1;
using Skep.Specs;
using Skep.V1;

namespace Skep.Scheduling;

/// <summary>
/// Makes a reservation count like a task that holds all of it: on its node, and for its share. Tasks inside the reservation then reserve
/// nothing themselves. Such a task is never stored.
/// </summary>
public static class ReservationHold
{
    private const string Prefix = "reservation.";

    /// <summary>The key of the reservation that a task represents; null for a real task.</summary>
    public static string? KeyOf(SwarmTask task) => task.Id.StartsWith(Prefix, StringComparison.Ordinal) ? task.Id[Prefix.Length..] : null;

    /// <summary>The task that represents a reservation.</summary>
    public static SwarmTask Of(string key, StoredReservation reservation) => new()
    {
        Id = Prefix + key,
        NodeId = reservation.NodeId,
        ServiceAnnotations = new() { Labels = { [RolePaths.Label] = reservation.Role } },
        Spec = new()
        {
            Resources = new() { Reservations = new() { NanoCpus = reservation.NanoCpus, MemoryBytes = reservation.MemoryBytes } },
        },
        Endpoint = new()
        {
            Ports =
            {
                reservation.Ports.Select(
                    static port => new PortConfig { PublishedPort = port, PublishMode = PortConfig.Types.PublishMode.Host }),
            },
        },
        Status = new() { State = TaskState.Running },

        // So it does not count when tasks are spread.
        DesiredState = TaskState.Shutdown,
    };
}
