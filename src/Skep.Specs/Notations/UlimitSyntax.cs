using System.Globalization;
using Docker.Swarmkit.V1;

namespace Skep.Specs.Notations;

/// <summary>Resource limits of a process: <c>name=soft[:hard]</c>.</summary>
public static class UlimitSyntax
{
    private static readonly HashSet<string> Names =
    [
        "core", "cpu", "data", "fsize", "locks", "memlock", "msgqueue", "nice", "nofile", "nproc", "rss", "rtprio", "rttime", "sigpending",
        "stack",
    ];

    public static ContainerSpec.Types.Ulimit Parse(string text)
    {
        string[] parts = text.Split('=', 2);
        string[] bounds = parts[^1].Split(':');
        if (parts.Length != 2 || bounds.Length > 2 || !Names.Contains(parts[0])
            || !Bound(bounds[0], out long soft) || !Bound(bounds[^1], out long hard) || (hard >= 0 && soft > hard))
        {
            throw new NotationException(
                text, $"expected name=soft[:hard], where soft is at most hard and name is one of {string.Join(", ", Names)}");
        }
        return new() { Name = parts[0], Soft = soft, Hard = hard };
    }

    public static string Format(ContainerSpec.Types.Ulimit limit) => $"{limit.Name}={limit.Soft}:{limit.Hard}";

    private static bool Bound(string text, out long value) =>
        long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out value) && value >= -1;
}
