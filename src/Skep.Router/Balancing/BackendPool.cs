namespace Skep.Router.Balancing;

internal readonly record struct TaskPort(int Number, bool IsTls);

/// <summary>The serving tasks of a service on one port.</summary>
internal sealed class BackendPool(ServiceTasks service, TaskPort port)
{
    public TaskPort Port => port;

    public ServiceTasks Service => service;

    /// <summary>The number of routes to this port.</summary>
    public int Routes { get; set; }

    /// <summary>Set by the service: null after a change, until the next request needs them.</summary>
    public Backend[]? Serving { get; set; }

    /// <summary>The less busy of two random healthy tasks, or else the least failing one; null if none is serving.</summary>
    /// <param name="avoided">Chosen only if no other is as healthy.</param>
    public Backend? Choose(Backend? avoided)
    {
        Backend[] all = Serving ?? service.Refresh(this);
        if (all.Length <= 1)
        {
            return all.Length == 0 ? null : all[0];
        }
        int first = Random.Shared.Next(all.Length);
        Backend a = all[first];
        Backend b = all[(first + 1 + Random.Shared.Next(all.Length - 1)) % all.Length];
        Backend best = IsBetter(b, a, avoided) ? b : a;
        for (int i = 1; i < all.Length && (best.Health != TaskHealth.Healthy || best == avoided); i++)
        {
            Backend next = all[(first + i) % all.Length];
            best = IsBetter(next, best, avoided) ? next : best;
        }
        return best;
    }

    /// <summary>The task that a sticky cookie names, unless it is failing or has stopped serving.</summary>
    public Backend? Find(string stickyId)
    {
        foreach (Backend backend in Serving ?? service.Refresh(this))
        {
            if (backend.StickyId == stickyId && backend.Health == TaskHealth.Healthy)
            {
                return backend;
            }
        }
        return null;
    }

    private static bool IsBetter(Backend a, Backend b, Backend? avoided) =>
        a.Health != b.Health ? a.Health < b.Health : a != avoided && (b == avoided || a.Requests < b.Requests);
}
