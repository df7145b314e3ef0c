using Skep.V1;

namespace Skep.Node.Services.Router;

/// <summary>Joins the messages of one call into whole updates.</summary>
internal sealed class UpdateAssembly
{
    /// <summary>The size of an update: about 50,000 certificates with RSA keys.</summary>
    public const int MaxBytes = 256 * 1024 * 1024;

    private RouterUpdate? _whole;
    private long _bytes;

    /// <returns>The update with the sequence of its last part; null if more parts follow.</returns>
    /// <exception cref="InvalidDataException">It is too large.</exception>
    public RouterUpdate? Add(RouterUpdate part)
    {
        _bytes += part.CalculateSize();
        if (_bytes > MaxBytes)
        {
            throw new InvalidDataException($"the certificates are larger than {MaxBytes >> 20} MiB; remove routes that are not needed");
        }
        _whole?.MergeFrom(part);
        RouterUpdate whole = _whole ?? part;
        (_whole, _bytes) = part.More ? (whole, _bytes) : (null, 0);
        return part.More ? null : whole;
    }
}
