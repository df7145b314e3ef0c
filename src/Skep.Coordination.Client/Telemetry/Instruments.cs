using System.Diagnostics;
using System.Diagnostics.Metrics;
using Skep.Coordination.Client.Requests;
using Skep.Jute;

namespace Skep.Coordination.Client.Telemetry;

/// <summary>
/// Records a span and a duration for each operation, by OpenTelemetry's conventions for database clients, and counts lost connections and
/// expired sessions.
/// </summary>
internal static class Instruments
{
    private static readonly ActivitySource Source = new(CoordinationTelemetry.Name);
    private static readonly Meter Meter = new(CoordinationTelemetry.Name);

    private static readonly Histogram<double> Duration = Meter.CreateHistogram(
        "db.client.operation.duration", "s", "Duration of database client operations.", null,
        new InstrumentAdvice<double> { HistogramBucketBoundaries = [0.001, 0.005, 0.01, 0.05, 0.1, 0.5, 1, 5, 10] });

    public static readonly Counter<long> Lost = Meter.CreateCounter<long>(
        "skep.coordination.client.connections.lost", "{connection}", "Connections lost during a session.");

    public static readonly Counter<long> Expired = Meter.CreateCounter<long>(
        "skep.coordination.client.sessions.expired", "{session}", "Sessions that have expired, with their ephemeral nodes.");

    /// <summary>Whether there are listeners; if not, nothing is measured.</summary>
    public static bool AreRead => Duration.Enabled || Source.HasListeners();

    /// <param name="send">Sends the request.</param>
    /// <param name="server">Returns the server that has responded.</param>
    public static async Task<T> MeasureAsync<T>(Request request, Func<Task<T>> send, Func<ServerAddress> server)
    {
        string operation = NameOf(request.Op);
        var tags = new TagList { { "db.system.name", "zookeeper" }, { "db.operation.name", operation } };
        using Activity? activity = Source.StartActivity(operation, ActivityKind.Client, parentContext: default, tags);
        if (request.Path.Length > 0)
        {
            activity?.SetTag("zookeeper.path", request.Path);
        }
        long start = Stopwatch.GetTimestamp();
        try
        {
            return await send().ConfigureAwait(false);
        }
        catch (Exception e)
        {
            string error = e is CoordinationException refused ? refused.ErrorCode.ToString() : e.GetType().Name;
            tags.Add("error.type", error);
            activity?.SetTag("error.type", error).SetStatus(ActivityStatusCode.Error, e.Message);
            throw;
        }
        finally
        {
            if (server() is { Host: not null } by)
            {
                tags.Add("server.address", by.Host);
                tags.Add("server.port", by.Port);
                activity?.SetTag("server.address", by.Host).SetTag("server.port", by.Port);
            }
            Duration.Record(Stopwatch.GetElapsedTime(start).TotalSeconds, tags);
        }
    }

    // The names that ZooKeeper's clients use.
    private static string NameOf(OpCode op) => op switch
    {
        OpCode.Create2 or OpCode.CreateContainer or OpCode.CreateTtl => "create",
        OpCode.GetChildren2 => "getChildren",
        OpCode.GetAcl => "getACL",
        OpCode.SetAcl => "setACL",
        _ => Lowered(op.ToString()),
    };

    private static string Lowered(string name) => char.ToLowerInvariant(name[0]) + name[1..];
}
