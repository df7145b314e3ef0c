namespace Skep.Sketches;

/// <summary>
/// The bytes are not a complete sketch of the expected kind: they have another format, are corrupt, or contain impossible values.
/// </summary>
public sealed class SketchFormatException : FormatException
{
    /// <summary>Creates the exception without a reason.</summary>
    public SketchFormatException()
    {
    }

    /// <summary>Creates the exception with a reason.</summary>
    public SketchFormatException(string message)
        : base(message)
    {
    }

    /// <summary>Creates the exception with a reason and a cause.</summary>
    public SketchFormatException(string message, Exception innerException)
        : base(message, innerException)
    {
    }
}
