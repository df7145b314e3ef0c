namespace Skep.Offers.Holdings;

/// <summary>Converts between Skep's units and Mesos's: CPUs and MiB, of which three decimals count.</summary>
internal static class MesosUnits
{
    public const long NanoCpusPerStep = 1_000_000;

    // Frameworks add and subtract thousandths of a MiB, and these are not whole numbers of bytes. So a thousandth counts as 1,048 bytes,
    // and the 576 bytes that are left of a MiB come with the whole MiB.
    private const long BytesPerStep = 1_048;
    private const long BytesPerMebibyte = 1 << 20;

    public static long NanoCpus(double cpus) => (long)Math.Round(cpus * 1000) * NanoCpusPerStep;

    public static long Bytes(double mebibytes)
    {
        (long whole, long steps) = Math.DivRem((long)Math.Round(mebibytes * 1000), 1000);
        return (whole * BytesPerMebibyte) + (steps * BytesPerStep);
    }

    /// <summary>Rounds down, so that a task can request all that it was offered.</summary>
    public static double Cpus(long nanoCpus) => nanoCpus / NanoCpusPerStep / 1000.0;

    /// <summary>Rounds down, so that a task can request all that it was offered.</summary>
    public static double Mebibytes(long bytes)
    {
        (long whole, long rest) = Math.DivRem(bytes, BytesPerMebibyte);
        return ((whole * 1000) + Math.Min(rest / BytesPerStep, 999)) / 1000.0;
    }
}
