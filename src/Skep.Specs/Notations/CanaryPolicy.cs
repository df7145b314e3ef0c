using System.Globalization;
using Google.Protobuf.WellKnownTypes;
using Skep.Api;

namespace Skep.Specs.Notations;

/// <summary>The value of <c>--update-canary</c>, such as <c>2,promote-after=5m,deadline=30m</c>.</summary>
/// <param name="PromoteAfter">How long the canaries must be healthy; null to wait for <c>service promote</c>.</param>
/// <param name="Deadline">When an update without a promotion is rolled back, from its start.</param>
public sealed record CanaryPolicy(int Count, TimeSpan? PromoteAfter, TimeSpan Deadline)
{
    private const int MaxCount = 100;

    private static readonly TimeSpan DefaultMargin = TimeSpan.FromHours(1);
    private static readonly TimeSpan MaxDuration = TimeSpan.FromDays(30);

    /// <exception cref="NotationException">The text is invalid.</exception>
    public static CanaryPolicy Parse(string text)
    {
        Dictionary<string, string> fields =
            LongForm.Read(text.Split(',')[0].Contains('=') ? text : $"count={text}", "count", "promote-after", "deadline");
        if (!int.TryParse(fields.GetValueOrDefault("count"), CultureInfo.InvariantCulture, out int count) || count is < 1 or > MaxCount)
        {
            throw new NotationException(text, $"expected 1 to {MaxCount} canary tasks, as in 2 or 2,promote-after=5m,deadline=30m");
        }
        TimeSpan? after = Time("promote-after");
        TimeSpan deadline = Time("deadline") ?? (after.GetValueOrDefault() + DefaultMargin);
        return deadline <= after
            ? throw new NotationException(text, "the deadline must be longer than promote-after")
            : new(count, after, deadline);

        TimeSpan? Time(string key) => !fields.TryGetValue(key, out string? value) ? null
            : GoDuration.TryParse(value, out Duration? given) && given.Seconds >= 1 && given.Seconds <= MaxDuration.TotalSeconds
                ? given.ToTimeSpan()
            : throw new NotationException(text, $"expected a duration from 1s to {MaxDuration.TotalHours}h for {key}");
    }
}
