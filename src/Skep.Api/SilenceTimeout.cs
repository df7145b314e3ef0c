using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;

namespace Skep.Api;

/// <summary>
/// How long nodes that became unresponsive together keep their tasks. It is a label of the cluster's spec, which has no field for it.
/// </summary>
public static class SilenceTimeout
{
    /// <summary>The label; its value is a duration.</summary>
    public const string Label = "skep.silence-timeout";

    /// <summary>The timeout of a cluster without the label.</summary>
    public static readonly TimeSpan Default = TimeSpan.FromMinutes(10);

    private static readonly TimeSpan Max = TimeSpan.FromDays(365);

    /// <summary>The timeout of a cluster; the default if the label is missing or invalid.</summary>
    public static TimeSpan Of(ClusterSpec? spec) => Parse(TextOf(spec)) ?? Default;

    /// <summary>What is wrong with the label; null if it is valid or missing.</summary>
    public static string? Fault(ClusterSpec? spec) => TextOf(spec) is { } text && Parse(text) is null
        ? $"invalid silence timeout \"{UserText.Short(text)}\" (label {Label}): expected a duration from 0s to 8760h, such as 10m"
        : null;

    private static string? TextOf(ClusterSpec? spec) => spec?.Annotations?.Labels.GetValueOrDefault(Label);

    private static TimeSpan? Parse(string? text) =>
        GoDuration.TryParse(text, out Duration? duration) && duration.ToTimeSpan() is var time && time >= TimeSpan.Zero && time <= Max
            ? time
            : null;
}
