using Skep.Api;
using Skep.V1;

namespace Skep.Specs.Stacks;

/// <summary>Checks the settings for a stack's backups. Each method returns the error, or null. Pure.</summary>
public static class BackupRules
{
    public const int MaxTopics = 100;
    public const uint MaxKept = 1_000;

    private const int MaxTopicChars = 249;
    private const int MaxExclusions = 100, MaxPathChars = 600;

    public static string? WhyInvalidRepository(string name) => ObjectNames.IsPlain(name) ? null
        : "expected the name of a repository from swarmctl repository ls, of up to 64 letters, digits, hyphens, underscores and dots";

    public static string? WhyInvalid(BackupRetention? keep) =>
        keep is { Daily: > MaxKept } or { Weekly: > MaxKept } or { Monthly: > MaxKept } or { Daily: 0, Weekly: 0, Monthly: 0 }
            ? $"expected up to {MaxKept} daily, weekly and monthly backups, and at least one"
            : null;

    public static string? WhyInvalidExclusions(IReadOnlyCollection<string> exclude) =>
        exclude.Count > MaxExclusions || exclude.Any(static entry => entry.Length > MaxPathChars)
            ? $"expected up to {MaxExclusions} exclusions of up to {MaxPathChars} characters"
            : null;

    public static string? WhyInvalidTopics(IReadOnlyCollection<string> topics)
    {
        if (topics.Count > MaxTopics)
        {
            return $"there are {topics.Count} topics, and the limit is {MaxTopics}: use a prefix such as 'shop-*'";
        }
        return topics.FirstOrDefault(static topic => !IsTopic(topic.EndsWith('*') ? topic[..^1] : topic)) is { } invalid
            ? $"invalid topic {UserText.Quote(UserText.Short(invalid))}: expected a name, or a prefix such as 'shop-*'"
            : null;
    }

    private static bool IsTopic(string name) =>
        name.Length is > 0 and <= MaxTopicChars && name.All(static c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' or '-');
}
