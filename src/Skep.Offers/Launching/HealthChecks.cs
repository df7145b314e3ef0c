using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Skep.Api;
using Skep.Mesos;
using Skep.Offers.Holdings;

namespace Skep.Offers.Launching;

/// <summary>Translates a health check. The engine runs a command, and the task's node an HTTP or TCP check.</summary>
internal static class HealthChecks
{
    private const double MaxCheckSeconds = 24 * 3600;
    private const double MinIntervalSeconds = 0.1;

    /// <exception cref="LaunchRefusedException">The check is invalid.</exception>
    public static void AddTo(SwarmTask task, Mesos.HealthCheck? check)
    {
        switch (check)
        {
            case null:
                break;
            case { Http: { Scheme: "" or "http" or "https", Path: "" or ['/', ..] } http }:
                AddUrl(task, check, Origin(http.Scheme.Length > 0 ? http.Scheme : "http", http.Protocol, http.Port) + http.Path);
                break;
            case { Http: not null }:
                throw new LaunchRefusedException("an HTTP health_check needs the scheme http or https, and a path that starts with /");
            case { Tcp: { } tcp }:
                AddUrl(task, check, Origin("tcp", tcp.Protocol, tcp.Port));
                break;
            case { Command: { } command } when task.Spec.Container is { } container:
                container.Healthcheck = new()
                {
                    Test = { TaskSpecs.ArgumentsOf(command).Prepend("CMD") },
                    Interval = Time(check.IntervalSeconds),
                    Timeout = Time(check.TimeoutSeconds),
                    StartPeriod = Time(check.DelaySeconds) + Time(check.GracePeriodSeconds),
                    Retries = (int)Math.Min(check.ConsecutiveFailures, int.MaxValue),
                };
                break;
            default:
                throw new LaunchRefusedException("its health_check needs http, tcp or command; a task without an image, http or tcp");
        }
    }

    private static string Origin(string scheme, IpProtocol protocol, uint port) => port is 0 or > PortSet.LastPort
        ? throw new LaunchRefusedException($"the port {port} of its health_check is not between 1 and {PortSet.LastPort}")
        : $"{scheme}://{(protocol == IpProtocol.Ipv6 ? "[::1]" : "127.0.0.1")}:{port}";

    private static void AddUrl(SwarmTask task, Mesos.HealthCheck check, string url)
    {
        var translated = new V1.PortCheck
        {
            Url = Uri.TryCreate(url, UriKind.Absolute, out _) ? url : throw new LaunchRefusedException("invalid path in health_check"),
            DelaySeconds = Seconds(check.DelaySeconds),
            IntervalSeconds = Math.Max(MinIntervalSeconds, Seconds(check.IntervalSeconds)),
            TimeoutSeconds = check.TimeoutSeconds == 0 ? MaxCheckSeconds : Seconds(check.TimeoutSeconds),
            GraceSeconds = Seconds(check.GracePeriodSeconds),
            MaxFailures = check.ConsecutiveFailures,
        };
        task.ServiceAnnotations.Labels[FrameworkTasks.CheckLabel] = translated.ToByteString().ToBase64();
    }

    private static Duration Time(double seconds) => Duration.FromTimeSpan(TimeSpan.FromSeconds(Seconds(seconds)));

    private static double Seconds(double seconds) => seconds is >= 0 and <= MaxCheckSeconds
        ? seconds
        : throw new LaunchRefusedException($"its health_check has a time of {seconds} s: expected 0 to {MaxCheckSeconds}");
}
