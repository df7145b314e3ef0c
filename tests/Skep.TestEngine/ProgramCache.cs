namespace Skep.TestEngine;

/// <summary>Where ./test keeps the programs that it downloads or builds. It is outside the checkout, so clones share it.</summary>
public static class ProgramCache
{
    public static string Directory => Path.Combine(UserCache(), "skep");

    // The same rule as in eng/install.sh.
    private static string UserCache()
    {
        if (Environment.GetEnvironmentVariable("XDG_CACHE_HOME") is { Length: > 0 } cache)
        {
            return cache;
        }

        string? home = Environment.GetEnvironmentVariable("HOME");
        return Path.Combine(string.IsNullOrEmpty(home) ? Path.Combine(Repository.Root, "artifacts") : home, ".cache");
    }
}
