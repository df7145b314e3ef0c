namespace Skep.Manager.Routing.Routers;

/// <summary>The traffic on all routes of a service in the last minute.</summary>
/// <param name="IsComplete">Whether there is a router, and all that are not down have reported recently.</param>
internal sealed record ServiceTraffic(double Requests = 0, double Errors = 0, double PerSecond = 0, bool IsComplete = false)
{
    public double ErrorRatio => Requests > 0 ? Errors / Requests : 0;

    /// <summary>Whether a router cannot connect to the task with an ID.</summary>
    public Func<string, bool> IsUnreachable { get; init; } = static _ => false;

    /// <summary>Whether the excess over a baseline is beyond chance, and above 5% of the requests that the judged tasks get.</summary>
    /// <param name="share">Their part of all requests.</param>
    public bool HasErrorsAbove(double baselineRatio, double share = 1)
    {
        double expected = baselineRatio * Requests;
        return Errors - expected >= Math.Max(5 + (5 * Math.Sqrt(expected)), 0.05 * share * Requests);
    }
}
