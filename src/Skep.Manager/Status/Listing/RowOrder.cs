using Skep.Api;

namespace Skep.Manager.Listing;

/// <summary>Sorts rows by the column that a request names.</summary>
internal static class RowOrder
{
    /// <summary>Rows with equal keys keep their order.</summary>
    /// <param name="sort">A column, with "-" in front for descending order; empty to keep the order.</param>
    public static IEnumerable<T> By<T>(IEnumerable<T> rows, string sort, params (string Name, Func<T, IComparable?> Key)[] columns)
    {
        if (sort.Length == 0)
        {
            return rows;
        }
        Func<T, IComparable?> key = Array.Find(columns, c => c.Name == sort.TrimStart('-')).Key ?? throw Refusal.Invalid(
            $"cannot sort by {UserText.Quote(UserText.Short(sort))}: expected {string.Join(", ", columns.Select(static c => c.Name))}");
        return sort[0] == '-' ? rows.OrderByDescending(key) : rows.OrderBy(key);
    }
}
