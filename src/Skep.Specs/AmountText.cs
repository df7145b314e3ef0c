using System.Globalization;
using Skep.Api;

namespace Skep.Specs;

/// <summary>Formats amounts of resources for messages.</summary>
public static class AmountText
{
    /// <summary>"1 CPU", "0.5 CPUs".</summary>
    public static string Cpus(long nano)
    {
        string number = (nano / 1e9).ToString("0.###", CultureInfo.InvariantCulture);
        return number == "1" ? "1 CPU" : $"{number} CPUs";
    }

    /// <summary>"2 GiB".</summary>
    public static string Size(long sizeBytes) => ByteSizes.Format(sizeBytes).Replace(".0 ", " ", StringComparison.Ordinal);
}
