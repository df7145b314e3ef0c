using System.Net;
using System.Threading.Channels;
using Docker.Swarmkit.V1;
using Microsoft.Extensions.Logging;
using Skep.Linux;

namespace Skep.Node.Metrics;

/// <summary>Sends the logs of this node's tasks to an OpenTelemetry collector, by OTLP over HTTP. It never holds up a task.</summary>
internal sealed partial class OtlpLogExport : IDisposable
{
    private const long MaxQueuedBytes = 32 << 20;
    private const int MaxBatchBytes = 1 << 20;
    private const int LineCostBytes = 100;

    private static readonly TimeSpan BatchDelay = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MaxRetryDelay = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan WarningInterval = TimeSpan.FromMinutes(1);

    // It is bounded by the bytes of its lines.
    private readonly Channel<ExportedLine> _queue = Channel.CreateUnbounded<ExportedLine>(new() { SingleReader = true });
    private readonly HttpClient _http = new(new SocketsHttpHandler { AllowAutoRedirect = false }) { Timeout = RequestTimeout };
    private readonly List<ExportedLine> _batch = [];
    private readonly Dictionary<string, string> _attributes;
    private readonly Uri _url;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private long _queuedBytes;
    private long _dropped;
    private long? _warnedAt;
    private string _lastFailure = "it is too slow";

    /// <param name="metrics">The URL that <see cref="OtlpExport.ParseEndpoint"/> has returned.</param>
    /// <param name="variable">Reads the environment.</param>
    public OtlpLogExport(Uri metrics, string hostname, Func<string, string?> variable, TimeProvider time, ILogger logger)
    {
        (_url, _time, _logger) = (new(metrics, "logs"), time, logger);
        _attributes = PairsOf(variable("OTEL_RESOURCE_ATTRIBUTES"));
        _attributes.TryAdd("host.name", hostname);
        foreach ((string name, string value) in PairsOf(variable("OTEL_EXPORTER_OTLP_HEADERS")))
        {
            _http.DefaultRequestHeaders.TryAddWithoutValidation(name, value);
        }
    }

    /// <summary>Queues a line, or drops it if the queue is full.</summary>
    public void Add(SwarmTask task, LogStream stream, long time, ReadOnlyMemory<byte> line)
    {
        if (Volatile.Read(ref _queuedBytes) > MaxQueuedBytes)
        {
            Interlocked.Increment(ref _dropped);
            return;
        }
        Interlocked.Add(ref _queuedBytes, line.Length + LineCostBytes);
        _queue.Writer.TryWrite(new(task, stream, time, line));
    }

    /// <summary>Sends until it is cancelled. A batch is repeated until the collector accepts or rejects it.</summary>
    public async Task RunAsync(CancellationToken ct)
    {
        for (int failures = 0; ;)
        {
            if (_batch.Count == 0 && !_queue.Reader.TryPeek(out _))
            {
                await _queue.Reader.WaitToReadAsync(ct);
                await Task.Delay(BatchDelay, _time, ct);
            }
            failures = await TrySendAsync(ct) ? 0 : failures + 1;
            Warn(isFailing: failures > 0);
            await Task.Delay(failures == 0 ? TimeSpan.Zero : Backoff.After(failures, RetryDelay, MaxRetryDelay), _time, ct);
        }
    }

    /// <summary>Sends what is queued, for a moment. Call it after <see cref="RunAsync"/> has ended.</summary>
    public async Task FlushAsync()
    {
        using var timeout = new CancellationTokenSource(StopTimeout, _time);
        await SendAllAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (_batch.Count > 0)
        {
            LogAbandoned(_logger, _url.GetLeftPart(UriPartial.Path));
        }

        async Task SendAllAsync()
        {
            for (bool isSent = true; isSent && (_batch.Count > 0 || _queue.Reader.TryPeek(out _));)
            {
                isSent = await TrySendAsync(timeout.Token);
            }
        }
    }

    public void Dispose() => _http.Dispose();

    private static Dictionary<string, string> PairsOf(string? list) => (list ?? "").Split(',')
        .Select(static pair => pair.Split('=', 2, StringSplitOptions.TrimEntries)).Where(static pair => pair is [{ Length: > 0 }, _])
        .DistinctBy(static pair => pair[0]).ToDictionary(static pair => pair[0], static pair => Uri.UnescapeDataString(pair[1]));

    // Returns whether the batch is done with.
    private async Task<bool> TrySendAsync(CancellationToken ct)
    {
        int bytes = _batch.Sum(static line => line.Text.Length + LineCostBytes);
        while (bytes < MaxBatchBytes && _queue.Reader.TryRead(out ExportedLine line))
        {
            _batch.Add(line);
            bytes += line.Text.Length + LineCostBytes;
        }
        try
        {
            using var content = new ByteArrayContent(OtlpLogRequest.Encode(_batch, _attributes));
            content.Headers.ContentType = new("application/x-protobuf");
            using var request = new HttpRequestMessage(HttpMethod.Post, _url) { Content = content };
            using HttpResponseMessage response = await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, ct);
            if (!response.IsSuccessStatusCode)
            {
                _lastFailure = $"it responds with status {(int)response.StatusCode}";

                // The collector rejects these lines, and would again.
                if (response.StatusCode is not (HttpStatusCode.BadRequest or HttpStatusCode.RequestEntityTooLarge))
                {
                    return false;
                }
                Interlocked.Add(ref _dropped, _batch.Count);
            }
        }
        catch (Exception e) when (e is HttpRequestException or FormatException or OperationCanceledException && !ct.IsCancellationRequested)
        {
            _lastFailure = e.Message;
            return false;
        }
        Interlocked.Add(ref _queuedBytes, -bytes);
        _batch.Clear();
        return true;
    }

    private void Warn(bool isFailing)
    {
        bool isDue = _warnedAt is not { } last || _time.GetElapsedTime(last) >= WarningInterval;
        if (isDue && (isFailing || Volatile.Read(ref _dropped) > 0))
        {
            _warnedAt = _time.GetTimestamp();
            LogFailing(_logger, _url.GetLeftPart(UriPartial.Path), _lastFailure, Interlocked.Exchange(ref _dropped, 0));
        }
    }

    [LoggerMessage(2803, LogLevel.Warning, "{Url} is not accepting all logs: {Reason}; {Dropped} lines were not exported")]
    private static partial void LogFailing(ILogger logger, string url, string reason, long dropped);

    [LoggerMessage(2804, LogLevel.Warning, "{Url} has not accepted the last lines of logs; the node still keeps them")]
    private static partial void LogAbandoned(ILogger logger, string url);
}
