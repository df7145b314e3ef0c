using Grpc.Core;
using Skep.Identity.Certificates;

namespace Skep.Identity.Authorization;

/// <summary>The original caller of a call that a manager forwards to the leader (source: moby/swarmkit ca/forward.go).</summary>
/// <param name="Certificate">The certificate of the original caller; the names are empty if it had none.</param>
/// <param name="RemoteAddress">The address of the original caller.</param>
public sealed record ForwardedCertificate(CertificateFacts Certificate, string? RemoteAddress)
{
    private const string Marker = "forwarded_cert";
    private const string CommonNameKey = "forwarded_cert_cn";
    private const string UnitKey = "forwarded_cert_ou";
    private const string OrganizationKey = "forwarded_cert_org";
    private const string RemoteAddressKey = "remote_addr";

    /// <summary>The headers for this information; they are trusted only if a manager sends them.</summary>
    public static IReadOnlyList<string> HeaderNames { get; } = [Marker, CommonNameKey, UnitKey, OrganizationKey, RemoteAddressKey];

    /// <summary>Reads the information from headers; null if the call was not forwarded.</summary>
    public static ForwardedCertificate? From(Metadata headers)
    {
        if (headers.Count(h => h.Key == Marker) != 1 || headers.GetValue(Marker) != "true")
        {
            return null;
        }

        var units = headers.Where(h => h.Key == UnitKey && !h.IsBinary).Select(h => h.Value).ToList();
        var facts = new CertificateFacts(First(headers, CommonNameKey) ?? "", units, First(headers, OrganizationKey) ?? "");
        return new ForwardedCertificate(facts, First(headers, RemoteAddressKey));
    }

    /// <summary>
    /// Returns the headers of the forwarded call: those of the original call, with the true caller in place of what it claimed. They are
    /// also needed for a caller without a certificate, because the call would otherwise look like the manager's own.
    /// </summary>
    public Metadata AppendTo(Metadata original)
    {
        var headers = new Metadata();
        foreach (Metadata.Entry? header in original.Where(h => !HeaderNames.Contains(h.Key)))
        {
            headers.Add(header);
        }

        headers.Add(Marker, "true");
        headers.Add(CommonNameKey, Certificate.CommonName);
        headers.Add(OrganizationKey, Certificate.Organization);
        foreach (string unit in Certificate.OrganizationalUnits)
        {
            headers.Add(UnitKey, unit);
        }

        if (RemoteAddress is not null)
        {
            headers.Add(RemoteAddressKey, RemoteAddress);
        }

        return headers;
    }

    private static string? First(Metadata headers, string key) => headers.FirstOrDefault(h => h.Key == key && !h.IsBinary)?.Value;
}
