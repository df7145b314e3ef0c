using Skep.Pipelines.Counting;

namespace Skep.Pipelines.Passing;

/// <summary>What has become of a partition's records since the pipeline's start. It is committed with the partition's offset.</summary>
/// <param name="Skipped">Those that are not JSON, lack a field that is needed, are corrupt, or were deleted before they were read.</param>
/// <param name="Unremembered">Those that have passed since the filter of <c>unique</c> became full.</param>
public readonly record struct PassingTally(long Passed, long Filtered, long Repeated, long Skipped, long Unremembered)
{
    public string Text => FormattableString.Invariant($"passed={Passed}")
        + NamedNumbers.Optional("filtered", Filtered) + NamedNumbers.Optional("repeated", Repeated)
        + NamedNumbers.Optional("skipped", Skipped) + NamedNumbers.Optional("unremembered", Unremembered);

    public static PassingTally Parse(string text)
    {
        long Find(string name) => NamedNumbers.Find(text, name) ?? 0;
        return new(Find("passed"), Find("filtered"), Find("repeated"), Find("skipped"), Find("unremembered"));
    }

    public PassingTally Plus(PassingTally other) => new(
        Passed + other.Passed, Filtered + other.Filtered, Repeated + other.Repeated, Skipped + other.Skipped,
        Unremembered + other.Unremembered);
}
