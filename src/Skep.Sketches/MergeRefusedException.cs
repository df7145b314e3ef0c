namespace Skep.Sketches;

/// <summary>Two sketches cannot be merged, because the result would be wrong; the message says why.</summary>
public sealed class MergeRefusedException : InvalidOperationException
{
    /// <summary>Creates the exception without a reason.</summary>
    public MergeRefusedException()
    {
    }

    /// <summary>Creates the exception with a reason.</summary>
    public MergeRefusedException(string message)
        : base(message)
    {
    }

    /// <summary>Creates the exception with a reason and a cause.</summary>
    public MergeRefusedException(string message, Exception innerException)
        : base(message, innerException)
    {
    }

    internal static void ThrowIfSeedsDiffer(SketchSeed? ours, SketchSeed? theirs)
    {
        if (SketchSeed.Same(ours, theirs))
        {
            return;
        }
        throw new MergeRefusedException((ours, theirs) switch
        {
            (null, _) => "the first sketch is unkeyed, the second is keyed: they use different hash functions",
            (_, null) => "the first sketch is keyed, the second is unkeyed: they use different hash functions",
            _ => $"the sketches have different seeds (fingerprints {ours.Fingerprint:x16} and {theirs.Fingerprint:x16}), so the same "
                + "key has different hashes",
        });
    }
}
