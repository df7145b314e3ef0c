using System.Globalization;

namespace Skep.Pipelines.Measures;

/// <summary>One statistic of a numeric field.</summary>
/// <param name="Name">Its field in a result.</param>
/// <param name="Percent">Which percentile it is; null if it is none.</param>
internal sealed record Statistic(string Name, decimal? Percent = null)
{
    public const string Count = "count", Sum = "sum", Min = "min", Max = "max", Average = "average";

    /// <returns>null if the word names no statistic.</returns>
    public static Statistic? Parse(string word) => word switch
    {
        Count or Sum or Min or Max or Average => new Statistic(word),
        "minimum" => new Statistic(Min),
        "maximum" => new Statistic(Max),
        "avg" or "mean" => new Statistic(Average),
        "median" => new Statistic(word, 50),
        ['p', .. var digits] when decimal.TryParse(digits, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out decimal p)
            && p is > 0 and < 100 => new Statistic(word, p),
        _ => null,
    };
}
