using System.Security.Cryptography.X509Certificates;

namespace Skep.Identity.Certificates;

/// <summary>
/// The parts of a peer's certificate that authorization needs. TLS has checked the certificate against the cluster's root.
/// </summary>
/// <param name="CommonName">The id of the node.</param>
/// <param name="OrganizationalUnits">The roles.</param>
/// <param name="Organization">The id of the cluster.</param>
public sealed record CertificateFacts(string CommonName, IReadOnlyList<string> OrganizationalUnits, string Organization)
{
    private const string CommonNameOid = "2.5.4.3";
    private const string OrganizationOid = "2.5.4.10";
    private const string OrganizationalUnitOid = "2.5.4.11";

    /// <summary>Reads them from a certificate; missing parts are empty.</summary>
    public static CertificateFacts Of(X509Certificate2 certificate)
    {
        (string? commonName, string? organization, List<string>? units) = ("", "", new List<string>());
        foreach (X500RelativeDistinguishedName part in certificate.SubjectName.EnumerateRelativeDistinguishedNames(reversed: false))
        {
            // Like Go, ignores name parts with several attributes.
            if (part.HasMultipleElements || part.GetSingleElementValue() is not { } value)
            {
                continue;
            }

            switch (part.GetSingleElementType().Value)
            {
                case CommonNameOid:
                    commonName = value;
                    break;
                case OrganizationOid when organization.Length == 0:
                    organization = value;
                    break;
                case OrganizationalUnitOid:
                    units.Add(value);
                    break;
            }
        }

        return new CertificateFacts(commonName, units, organization);
    }
}
