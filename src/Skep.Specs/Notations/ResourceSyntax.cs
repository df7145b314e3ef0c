using System.Globalization;
using Docker.Swarmkit.V1;
using Skep.Api;

namespace Skep.Specs.Notations;

/// <summary>Amounts of memory, CPU and generic resources. An empty amount is 0.</summary>
public static class ResourceSyntax
{
    private const decimal NanoPerCpu = 1_000_000_000;

    private static readonly string[] SizeUnits = ["", "k", "m", "g", "t"];

    /// <summary>Parses a size such as <c>512m</c> into bytes.</summary>
    public static long ParseSize(string text) => text.Length == 0 ? 0
        : ByteSizes.TryParse(text, out long bytes) ? bytes
        : throw new NotationException(text, "expected a size such as 512m or 2g");

    /// <summary>Formats a size without rounding, in the largest unit that divides it.</summary>
    public static string FormatSize(long bytes)
    {
        int unit = Math.Min(SizeUnits.Length - 1, (int)long.TrailingZeroCount(bytes) / 10);
        return bytes == 0 ? "" : $"{bytes >> (10 * unit)}{SizeUnits[unit]}";
    }

    /// <summary>Parses a number of cores such as <c>0.5</c> into billionths of a core.</summary>
    public static long ParseCpus(string text)
    {
        if (text.Length == 0)
        {
            return 0;
        }
        if (!decimal.TryParse(text, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out decimal cpus) || cpus > 1_000_000)
        {
            throw new NotationException(text, "expected a number of cores such as 0.5 or 2");
        }
        decimal nano = cpus * NanoPerCpu;
        return nano == decimal.Truncate(nano)
            ? (long)nano
            : throw new NotationException(text, "a CPU value cannot have more than 9 decimal places");
    }

    /// <summary>Formats billionths of a core as a number of cores.</summary>
    public static string FormatCpus(long nano) => nano == 0 ? "" : (nano / NanoPerCpu).ToString(CultureInfo.InvariantCulture);

    /// <summary>Parses <c>kind=count</c>.</summary>
    public static GenericResource ParseGeneric(string text) =>
        text.Split('=', 2, StringSplitOptions.TrimEntries) is [{ Length: > 0 } kind, string number]
            && long.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out long count)
            ? new() { DiscreteResourceSpec = new() { Kind = kind, Value = count } }
            : throw new NotationException(text, "expected kind=count, such as gpu=3");

    /// <summary>Formats a generic resource as <c>kind=value</c>.</summary>
    public static string Format(GenericResource resource) => resource.DiscreteResourceSpec is { } discrete
        ? $"{discrete.Kind}={discrete.Value}"
        : $"{resource.NamedResourceSpec?.Kind}={resource.NamedResourceSpec?.Value}";
}
