using System.Diagnostics;
using System.Net.WebSockets;
using System.Text;
using System.Text.Json;
using Docker.Swarmkit.V1;
using Skep.Bench.Fleet.Load;

namespace Skep.Bench.Fleet.Browser;

/// <summary>
/// A headless Chromium with one tab, driven by its DevTools protocol, a command at a time. A test library would add scripts and listeners
/// to the page, whose CPU time is what is measured.
/// </summary>
internal sealed class Chromium(CancellationToken ct) : IAsyncDisposable
{
    public const string Blank = "about:blank";

    private static readonly JsonSerializerOptions WithoutNulls = new()
    {
        DefaultIgnoreCondition = System.Text.Json.Serialization.JsonIgnoreCondition.WhenWritingNull,
    };

    private readonly string _directory = Directory.CreateTempSubdirectory("skep-bench-").FullName;
    private readonly ClientWebSocket _socket = new();
    private Process? _process;
    private string? _tab;

    /// <summary>The bytes of the WebSocket messages that pages have received while the domain Network was enabled.</summary>
    public long WebSocketBytes { get; private set; }

    public async Task StartAsync()
    {
        _process = Process.Start("/bin/sh", [
            "-c", "exec chromium \"$@\" >/dev/null 2>&1", "sh", "--headless", "--disable-gpu", "--disable-quic", "--no-first-run",
            "--disable-background-networking", "--disable-component-update", "--disable-sync", "--no-proxy-server",
            "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1", "--window-size=1440,900", "--remote-debugging-port=0",
            $"--user-data-dir={_directory}", .. Environment.IsPrivilegedProcess ? (string[])["--no-sandbox"] : [], Blank]);
        string file = Path.Combine(_directory, "DevToolsActivePort");
        await Wait.UntilAsync("Chromium", () => _process.HasExited || (File.Exists(file) && File.ReadAllLines(file).Length == 2), ct);
        if (_process.HasExited)
        {
            throw new InvalidOperationException($"chromium exited with {_process.ExitCode}: is it installed, and on the PATH?");
        }
        await _socket.ConnectAsync(new($"ws://127.0.0.1:{string.Concat(await File.ReadAllLinesAsync(file, ct))}"), ct);
        JsonElement targetId = (await SendAsync("Target.createTarget", new { url = Blank })).GetProperty("targetId");
        _tab = (await SendAsync("Target.attachToTarget", new { targetId, flatten = true })).GetProperty("sessionId").GetString();
    }

    public Task<JsonElement> SendAsync(string method, object? arguments = null) =>
        SendAsync(method, arguments, _tab).WaitAsync(TimeSpan.FromMinutes(1), ct);

    /// <summary>Reloads a page, and waits until an expression is true in it.</summary>
    public async Task OpenAsync(string url, string until = "true")
    {
        // Chromium may never respond to a navigation that begins before the previous one has ended.
        await NavigateAsync(Blank, $"location.href === '{Blank}' && document.readyState === 'complete'");
        await NavigateAsync(url, until);
    }

    public async Task<JsonElement> EvaluateAsync(string expression) =>
        (await SendAsync("Runtime.evaluate", new { expression, returnByValue = true })).GetProperty("result").GetProperty("value");

    /// <summary>The CPU time of each of the browser's processes, by its id.</summary>
    public async Task<Dictionary<int, double>> CpuSecondsAsync() =>
        (await SendAsync("SystemInfo.getProcessInfo", null, null)).GetProperty("processInfo").EnumerateArray()
            .ToDictionary(static p => p.GetProperty("id").GetInt32(), static p => p.GetProperty("cpuTime").GetDouble());

    public async ValueTask DisposeAsync()
    {
        _socket.Dispose();
        if (_process is not null)
        {
            _process.Kill(entireProcessTree: true);
            await _process.WaitForExitAsync();
            _process.Dispose();
        }
        Directory.Delete(_directory, recursive: true);
    }

    private async Task NavigateAsync(string url, string until)
    {
        await SendAsync("Page.navigate", new { url });
        await Wait.UntilAnsweredAsync(until, async () => (await EvaluateAsync($"Boolean({until})")).GetBoolean(), ct);
    }

    private async Task<JsonElement> SendAsync(string method, object? arguments, string? sessionId)
    {
        byte[] command = JsonSerializer.SerializeToUtf8Bytes(new { id = 1, method, @params = arguments, sessionId }, WithoutNulls);
        await _socket.SendAsync(command, WebSocketMessageType.Text, endOfMessage: true, ct);
        while (true)
        {
            await using var stream = WebSocketStream.CreateReadableMessageStream(_socket);
            JsonElement message = await JsonSerializer.DeserializeAsync<JsonElement>(stream, cancellationToken: ct);
            if (!message.TryGetProperty("method", out JsonElement happened))
            {
                return message.TryGetProperty("result", out JsonElement result)
                    ? result
                    : throw new InvalidOperationException($"Chromium refused {method}: {message}");
            }
            if (happened.ValueEquals("Network.webSocketFrameReceived"))
            {
                JsonElement payload = message.GetProperty("params").GetProperty("response").GetProperty("payloadData");
                WebSocketBytes += Encoding.UTF8.GetByteCount(payload.GetString()!);
            }
        }
    }
}
