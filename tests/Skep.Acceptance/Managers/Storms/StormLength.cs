namespace Skep.Acceptance.Managers.Storms;

/// <summary>The duration of storms, and the seed of their faults.</summary>
internal static class StormLength
{
    /// <summary>SKEP_SOAK in seconds (1: five minutes), else SKEP_STORM in seconds, else long enough for each kind of fault.</summary>
    public static readonly TimeSpan Value = (Given("SKEP_SOAK"), Given("SKEP_STORM")) switch
    {
        (1, _) => TimeSpan.FromMinutes(5),
        (int soak, _) => TimeSpan.FromSeconds(soak),
        (_, int storm) => TimeSpan.FromSeconds(storm),
        _ => TimeSpan.FromSeconds(15),
    };

    /// <summary>SKEP_STORM_SEED, or the same in every run that is no soak.</summary>
    public static readonly int Seed = Environment.GetEnvironmentVariable("SKEP_STORM_SEED") is { Length: > 0 } given
        ? int.Parse(given)
        : Seeds.First + 1;

    private static int? Given(string variable) =>
        Environment.GetEnvironmentVariable(variable) is { Length: > 0 } seconds ? int.Parse(seconds) : null;
}
