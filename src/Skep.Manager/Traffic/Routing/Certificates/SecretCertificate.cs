using System.Runtime.CompilerServices;
using Docker.Swarmkit.V1;

namespace Skep.Manager.Routing.Certificates;

/// <summary>The certificate in a user's secret.</summary>
/// <param name="Bundle">Null if the secret cannot be used.</param>
/// <param name="Fault">Why not, as a predicate.</param>
internal sealed record SecretCertificate(string Id, string Name, PemBundle? Bundle, string? Fault)
{
    private static readonly TimeSpan MaxLead = TimeSpan.FromHours(1);

    // Stored objects are immutable, so an entry is valid as long as its secret exists.
    private static readonly ConditionalWeakTable<Secret, SecretCertificate> Parsed = [];

    /// <summary>Whether it was already expired when the secret was created.</summary>
    public bool WasNeverValid { get; private init; }

    /// <summary>When another certificate takes over: shortly before the expiry, so that there is time to order one.</summary>
    public DateTimeOffset LapsesAt =>
        Bundle!.NotAfter - TimeSpan.FromTicks(Math.Min(MaxLead.Ticks, (Bundle.NotAfter - Bundle.NotBefore).Ticks / 10));

    public static SecretCertificate Of(Secret secret) => Parsed.GetValue(secret, Parse);

    public static SecretCertificate Missing(string name) => new("", name, null, "does not exist");

    public bool IsLapsedAt(DateTimeOffset now) => now < Bundle!.NotBefore || now >= LapsesAt;

    private static SecretCertificate Parse(Secret secret)
    {
        string name = secret.Spec.Annotations.Name;
        try
        {
            var bundle = PemBundle.Parse(secret.Spec.Data.Span);
            return new(secret.Id, name, bundle, null) { WasNeverValid = bundle.NotAfter < secret.Meta?.CreatedAt?.ToDateTimeOffset() };
        }
        catch (InvalidDataException e)
        {
            return new(secret.Id, name, null, e.Message);
        }
    }
}
