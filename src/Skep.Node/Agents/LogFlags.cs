using Skep.Agent.Logs;
using Skep.Api;

namespace Skep.Node.Agents;

/// <summary>Reads the flags that say how the logs of tasks are kept.</summary>
public static class LogFlags
{
    public const string Age = "--task-log-retention";
    public const string Size = "--task-log-size";
    public const string Export = "--otlp-logs";

    private static readonly TimeSpan MinAge = TimeSpan.FromMinutes(1);

    /// <param name="age">Null for the default, as is the size.</param>
    /// <exception cref="NodeStartException">A value is invalid.</exception>
    public static LogRetention Parse(string? age, string? size) =>
        new(age is null ? LogRetention.Default.Age : ParseAge(age), size is null ? null : ParseSize(size));

    private static TimeSpan ParseAge(string text)
    {
        TimeSpan? age = GoDuration.TryParse(text, out Google.Protobuf.WellKnownTypes.Duration? duration) ? duration.ToTimeSpan() : null;
        if (text.EndsWith('d') && ushort.TryParse(text[..^1], System.Globalization.CultureInfo.InvariantCulture, out ushort days))
        {
            age = TimeSpan.FromDays(days);
        }
        return age == TimeSpan.Zero || (age >= MinAge && age <= LogRetention.MaxAge) ? age.Value : throw new NodeStartException(
            $"invalid argument \"{text}\" for {Age}: expected 1m to 30d, such as 12h or 7d, or 0 to keep none; for more, use {Export}");
    }

    private static long ParseSize(string text) => ByteSizes.TryParse(text, out long bytes) && bytes >= LogRetention.MinBytes
        ? bytes
        : throw new NodeStartException($"invalid argument \"{text}\" for {Size}: expected 1m or more, such as 500m or 20g");
}
