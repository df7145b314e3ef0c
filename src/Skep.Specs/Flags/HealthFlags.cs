using Docker.Swarmkit.V1;

namespace Skep.Specs.Flags;

/// <summary>The flags for a container's health check.</summary>
internal static class HealthFlags
{
    public const string None = "NONE";

    public static readonly Flag Command = Flag.Text(
        "--health-cmd", "shell command that checks health; exit code 0 means healthy");
    public static readonly Flag Interval = Flag.Text("--health-interval", "interval between health checks", "duration");
    public static readonly Flag Retries = Flag.Number(
        "--health-retries", "consecutive failures needed to report unhealthy");
    public static readonly Flag StartInterval = Flag.Text(
        "--health-start-interval", "interval between health checks during the start period", "duration");
    public static readonly Flag StartPeriod = Flag.Text(
        "--health-start-period", "start period during which failed health checks do not count", "duration");
    public static readonly Flag Timeout = Flag.Text("--health-timeout", "timeout of one health check", "duration");
    public static readonly Flag Off = Flag.Switch("--no-healthcheck", "disable the image's health check");

    public static readonly Flag[] All = [Command, Interval, Retries, StartInterval, StartPeriod, Timeout, Off];

    /// <summary>The health check after applying the flags; null if nothing is left, so that the image's own applies.</summary>
    public static HealthConfig? Merge(GivenFlags flags, HealthConfig? present)
    {
        if (!All.Any(flags.Has))
        {
            return present;
        }
        HealthConfig health = present ?? new();
        if (flags.Switch(Off, false))
        {
            return All.FirstOrDefault(f => f != Off && flags.Has(f)) is { } other
                ? throw new FlagException(Off, $"--no-healthcheck and {other.Name} cannot be combined")
                : new() { Test = { None } };
        }
        if (flags.Has(Command) || health.Test is [None, ..])
        {
            health.Test.Clear();
        }
        if (flags.Text(Command, "") is { Length: > 0 } command)
        {
            health.Test.Add(["CMD-SHELL", command]);
        }
        health.Interval = flags.Duration(Interval, health.Interval);
        health.Timeout = flags.Duration(Timeout, health.Timeout);
        health.StartPeriod = flags.Duration(StartPeriod, health.StartPeriod);
        health.StartInterval = flags.Duration(StartInterval, health.StartInterval);
        long retries = flags.Number(Retries, (long)health.Retries);
        health.Retries = retries is >= 0 and <= int.MaxValue
            ? (int)retries
            : throw new FlagException(
                Retries, $"invalid argument \"{retries}\" for {Retries.Name}: expected a number from 0 to {int.MaxValue}");
        return health.Equals(new HealthConfig()) ? null : health;
    }
}
