namespace Skep.Identity.Renewal;

/// <summary>
/// Chooses when to renew a certificate: at a random point between 50 and 80 % of its validity, so that nodes that joined together do not
/// renew together.
/// </summary>
public static class RenewalSchedule
{
    private const double Earliest = 0.5;
    private const double Latest = 0.8;

    /// <summary>How long to wait; zero if the chosen point has passed.</summary>
    /// <param name="notBefore">The beginning of the certificate's validity.</param>
    /// <param name="notAfter">The end of its validity.</param>
    /// <param name="random">Chooses the point.</param>
    public static TimeSpan Delay(DateTimeOffset notBefore, DateTimeOffset notAfter, DateTimeOffset now, Random random)
    {
        DateTimeOffset point = notBefore + (notAfter - notBefore) * (Earliest + (Latest - Earliest) * random.NextDouble());
        return point > now ? point - now : TimeSpan.Zero;
    }
}
