using Google.Protobuf.WellKnownTypes;
using Skep.V1;

namespace Skep.Router.Monitoring;

/// <summary>A finished request. Its texts are the request's own, so recording it allocates nothing.</summary>
/// <param name="Task">Null if the router has responded itself.</param>
internal readonly record struct RequestRecord(
    DateTimeOffset Time, string Client, string Method, string Host, string Target, int Status, TimeSpan Duration, string? Task);

/// <summary>The latest requests of one route. Thread-safe.</summary>
internal sealed class RecentRequests
{
    public const int Capacity = 100;

    private const int MaxChars = 512;

    private readonly Lock _gate = new();
    private RequestRecord[]? _ring;
    private long _count;

    public void Add(in RequestRecord request)
    {
        RequestRecord kept = request with { Method = Short(request.Method), Host = Short(request.Host), Target = Short(request.Target) };
        lock (_gate)
        {
            (_ring ??= new RequestRecord[Capacity])[_count++ % Capacity] = kept;
        }
    }

    /// <summary>Without their queries, which may have tokens that a viewer must not get.</summary>
    public List<LoggedRequest> ToList()
    {
        lock (_gate)
        {
            return
            [
                .. (_ring ?? []).Take((int)Math.Min(_count, Capacity)).Select(static request => new LoggedRequest
                {
                    Time = request.Time.ToTimestamp(),
                    Client = request.Client,
                    Method = request.Method,
                    Host = request.Host,
                    Target = request.Target.Split('?')[0],
                    Status = (uint)request.Status,
                    Seconds = request.Duration.TotalSeconds,
                    Task = request.Task ?? "",
                }),
            ];
        }
    }

    private static string Short(string text) => text.Length <= MaxChars ? text : text[..MaxChars];
}
