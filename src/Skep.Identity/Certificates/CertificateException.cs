namespace Skep.Identity.Certificates;

/// <summary>A certificate, a certificate request or a key is invalid; the message says which, and why.</summary>
public sealed class CertificateException : Exception
{
    public CertificateException(string message)
        : base(message)
    {
    }

    public CertificateException(string message, Exception cause)
        : base(message, cause)
    {
    }

    /// <summary>For serializers only.</summary>
    public CertificateException()
    {
    }
}
