namespace Skep.Coordination.Client.Session;

/// <summary>
/// Decides when to send a ping and when to drop a connection. Only responses prove that the server receives from this client: events may
/// still arrive when it does not, and then the session expires.
/// </summary>
internal static class KeepAlive
{
    public enum Step { Wait, Ping, GiveUp }

    public static (Step Step, TimeSpan Wait) Next(TimeSpan sinceSent, TimeSpan sinceResponse, TimeSpan sessionTimeout)
    {
        TimeSpan ping = sessionTimeout / 3;
        TimeSpan silence = sessionTimeout * 2 / 3;
        if (sinceResponse >= silence)
        {
            return (Step.GiveUp, TimeSpan.Zero);
        }
        var wait = TimeSpan.FromTicks(Math.Min((silence - sinceResponse).Ticks, sinceSent >= ping ? ping.Ticks : (ping - sinceSent).Ticks));
        // Timers have a resolution of one millisecond; one that fires early would only have to wait again.
        return (sinceSent >= ping ? Step.Ping : Step.Wait, wait + TimeSpan.FromMilliseconds(1));
    }
}
