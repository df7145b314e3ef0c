using System.Collections.Concurrent;
using System.Text.Json;
using Microsoft.Extensions.Logging;
using Skep.Linux;

namespace Skep.Agent.Executors.Docker;

/// <summary>
/// The engine's events for all containers of this node, read from one stream, and those of networks from another. Whenever the first
/// is opened again, all containers are signalled, because events may have been missed.
/// </summary>
internal sealed class EngineEvents : IAsyncDisposable
{
    private static readonly TimeSpan FirstDelay = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan MaxDelay = TimeSpan.FromSeconds(5);

    // The events of networks have no labels of containers.
    private static readonly string NetworksPath =
        "/events?filters=" + Uri.EscapeDataString("""{"type":["network"],"event":["connect","disconnect"]}""");

    private readonly EngineClient _engine;
    private readonly string _path;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly ConcurrentDictionary<string, EventCounter> _counters = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, EventCounter> _byContainer = new(StringComparer.Ordinal);
    private readonly CancellationTokenSource _stopping = new();
    private readonly Lock _gate = new();
    private Task? _running;
    private int _gaps;

    /// <summary>Creates the object; the stream is opened for the first watched container.</summary>
    public EngineEvents(EngineClient engine, string stateDirectory, TimeProvider time, ILogger logger)
    {
        (_engine, _time, _logger) = (engine, time, logger);

        // Filters only by label, because engines use different names for events (Docker's "die" is Podman's "died"). The watcher therefore
        // reads the container's state.
        var filters = new Dictionary<string, string[]> { ["label"] = [$"{ContainerLabels.StateDirectory}={stateDirectory}"] };
        _path =
            "/events?filters=" + Uri.EscapeDataString(JsonSerializer.Serialize(filters, ExecutorJson.Default.DictionaryStringStringArray));
    }

    public bool IsWatching => !_counters.IsEmpty;

    /// <summary>Changes when the stream of container events breaks, and when it is open again: the engine may have restarted.</summary>
    public int Gaps => Volatile.Read(ref _gaps);

    /// <summary>The signal for a task's container.</summary>
    public EventCounter Watch(string taskId)
    {
        lock (_gate)
        {
            _running ??= Task.WhenAll(
                Task.Run(() => RunAsync(_path, CountForAll, Take, gap: () => Interlocked.Increment(ref _gaps))),
                Task.Run(() => RunAsync(NetworksPath, static () => { }, TakeOfNetwork, gap: static () => { })));
        }

        return _counters.GetOrAdd(taskId, _ => new EventCounter());
    }

    /// <summary>Also signals a running container when it is connected to a network, or disconnected.</summary>
    public void WatchNetworks(string containerId, EventCounter counter) => _byContainer[containerId] = counter;

    public void Forget(string taskId, string? containerId)
    {
        _counters.TryRemove(taskId, out _);
        _byContainer.TryRemove(containerId ?? "", out _);
    }

    /// <summary>Makes all watchers read the state of their containers again.</summary>
    public void CountForAll()
    {
        foreach (EventCounter counter in _counters.Values)
        {
            counter.Increment();
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        if (_running is { } running)
        {
            await running;
        }

        _stopping.Dispose();
    }

    private async Task RunAsync(string path, Action opened, Action<string> take, Action gap)
    {
        TimeSpan delay = FirstDelay;
        for (bool isFirst = true; !_stopping.IsCancellationRequested; isFirst = false)
        {
            try
            {
                using HttpResponseMessage response = await _engine.StreamAsync(path, _stopping.Token);
                delay = FirstDelay;
                if (!isFirst)
                {
                    gap();
                }

                opened();
                await ReadAsync(response, take);
            }
            catch (Exception e) when (!_stopping.IsCancellationRequested)
            {
                DockerLog.EventsLost(_logger, e.Message, delay.TotalMilliseconds);
            }
            catch (Exception)
            {
                return;
            }

            gap();
            try
            {
                await Task.Delay(delay, _time, _stopping.Token);
            }
            catch (OperationCanceledException)
            {
                return;
            }

            delay = Backoff.Next(delay, MaxDelay);
        }
    }

    private async Task ReadAsync(HttpResponseMessage response, Action<string> take)
    {
        using var reader = new StreamReader(await response.Content.ReadAsStreamAsync(_stopping.Token));
        while (await reader.ReadLineAsync(_stopping.Token) is { } line)
        {
            if (line.Length == 0)
            {
                continue;
            }

            take(line);
        }
    }

    private void Take(string line)
    {
        using var json = JsonDocument.Parse(line);
        if (TextOf(json.RootElement, "Action") is { } action && action.StartsWith("exec", StringComparison.Ordinal))
        {
            // A command inside the container, such as a health check, does not change the container's state.
            return;
        }

        if (json.RootElement.TryGetProperty("Actor", out JsonElement actor)
            && actor.TryGetProperty("Attributes", out JsonElement attributes)
            && TextOf(attributes, ContainerLabels.TaskId) is { } taskId)
        {
            if (_counters.TryGetValue(taskId, out EventCounter? counter))
            {
                counter.Increment();
            }
        }
        else
        {
            // The event belongs to one of the containers, but does not say which.
            CountForAll();
        }
    }

    private void TakeOfNetwork(string line)
    {
        using var json = JsonDocument.Parse(line);
        if (json.RootElement.TryGetProperty("Actor", out JsonElement actor)
            && actor.TryGetProperty("Attributes", out JsonElement attributes))
        {
            _byContainer.GetValueOrDefault(TextOf(attributes, "container") ?? "")?.Increment();
        }
    }

    private static string? TextOf(JsonElement element, string name) =>
        element.ValueKind == JsonValueKind.Object && element.TryGetProperty(name, out JsonElement value)
            && value.ValueKind == JsonValueKind.String
            ? value.GetString()
            : null;
}
