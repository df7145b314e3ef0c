using System.Globalization;

namespace Skep.Specs.Notations;

/// <summary>The value of <c>--autoscale</c>, such as <c>min=2,max=10,cpu=70%</c>. Each target is the load of one task.</summary>
/// <param name="CpuPercent">Of the task's reservation, or else of its limit, or else of one core.</param>
/// <param name="Requests">Per second, over the service's routes.</param>
/// <param name="Lag">The records that <paramref name="Group"/> has yet to consume.</param>
public sealed record AutoscalePolicy(ulong Min, ulong Max, double? CpuPercent, double? Requests, double? Lag, string Group)
{
    private const int MaxReplicas = 10_000;

    /// <exception cref="NotationException">The text is invalid.</exception>
    public static AutoscalePolicy Parse(string text)
    {
        Dictionary<string, string> fields = LongForm.Read(text, "min", "max", "cpu", "requests", "lag", "group");
        var policy = new AutoscalePolicy(
            Count("min", "1"), Count("max", ""), Target("cpu", "%"), Target("requests"), Target("lag"),
            fields.GetValueOrDefault("group", ""));
        string? error = policy switch
        {
            { CpuPercent: null, Requests: null, Lag: null } => "expected a target: cpu=70%, requests=100 or lag=1000,group=NAME",
            { Lag: null, Group.Length: > 0 } or { Lag: not null, Group: "" } => "lag and group go together, as in lag=1000,group=NAME",
            _ => policy.Min > policy.Max ? "min is greater than max" : null,
        };
        return error is null ? policy : throw new NotationException(text, error);

        ulong Count(string key, string otherwise) =>
            ulong.TryParse(fields.GetValueOrDefault(key, otherwise), CultureInfo.InvariantCulture, out ulong count)
            && count is >= 1 and <= MaxReplicas
                ? count
                : throw new NotationException(text, $"expected {key}=N with 1 to {MaxReplicas} replicas, as in min=2,max=10,cpu=70%");

        double? Target(string key, string unit = "") => !fields.TryGetValue(key, out string? value) ? null
            : value.EndsWith(unit, StringComparison.Ordinal)
                && double.TryParse(value[..^unit.Length], NumberStyles.Float, CultureInfo.InvariantCulture, out double target)
                && target is >= 0.001 and <= 1e12 ? target
            : throw new NotationException(text, $"expected a positive number for {key}, as in {key}=70{unit}");
    }

    /// <summary>The replicas of an updated service: the present number within the bounds. 0 suspends autoscaling.</summary>
    public ulong Keep(ulong requested, ulong? present) =>
        requested == 0 ? 0 : Math.Clamp(present is > 0 ? present.Value : requested, Min, Max);
}
