namespace Skep.Manager.Sites.Routers;

/// <summary>The traffic on all routes of a service in the last minute.</summary>
/// <param name="IsComplete">Whether there is a router, and all that are not down have reported recently.</param>
internal sealed record ServiceTraffic(double Requests = 0, double Errors = 0, double PerSecond = 0, bool IsComplete = false)
{
    public double ErrorRatio => Requests > 0 ? Errors / Requests : 0;

    /// <summary>Whether a router cannot connect to the task with an ID.</summary>
    public Func<string, bool> IsUnreachable { get; init; } = static _ => false;
}
