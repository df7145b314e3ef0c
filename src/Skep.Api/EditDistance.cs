namespace Skep.Api;

/// <summary>Measures how different two words are, to find the right word for a misspelled one.</summary>
public static class EditDistance
{
    /// <summary>
    /// The minimum number of letters to add, remove or change to turn one word into the other. The time grows with the product of their
    /// lengths.
    /// </summary>
    public static int Of(string from, string to)
    {
        int[] above = [.. Enumerable.Range(0, to.Length + 1)];
        for (int i = 1; i <= from.Length; i++)
        {
            int[] row = new int[to.Length + 1];
            row[0] = i;
            for (int j = 1; j <= to.Length; j++)
            {
                int changed = above[j - 1] + (from[i - 1] == to[j - 1] ? 0 : 1);
                row[j] = Math.Min(changed, Math.Min(above[j], row[j - 1]) + 1);
            }
            above = row;
        }
        return above[^1];
    }
}
