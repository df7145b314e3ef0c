namespace Skep.Api;

/// <summary>How a node reports that a published port is one of Skep's own. Managers recognize the text in a task's error.</summary>
public static class OwnPortConflict
{
    private const string Cause = "it is Skep's own port";

    /// <param name="use">The flag that sets the port, or the purpose of a fixed one.</param>
    public static string Describe(string use) => use.StartsWith("--", StringComparison.Ordinal)
        ? $"{Cause}; publish another port, or move Skep's listener with swarmd {use}"
        : $"{Cause} ({use}); publish another port";

    public static bool IsIn(string error) => error.Contains(Cause, StringComparison.Ordinal);
}
