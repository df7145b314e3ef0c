using System.Diagnostics;
using System.Text.Json;

namespace Skep.Bench.Coordination;

/// <summary>A running load client, controlled through stdin. It reports results as lines on stdout.</summary>
internal sealed class LoadClient : IAsyncDisposable
{
    private static readonly TimeSpan LastWork = TimeSpan.FromSeconds(90);
    private static readonly JsonSerializerOptions Names = new() { PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower };

    private readonly Process _process;
    private readonly Task<string> _errors;

    public LoadClient(string program, string[] arguments)
    {
        _process = Process.Start(new ProcessStartInfo(program, arguments)
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        _errors = _process.StandardError.ReadToEndAsync();
    }

    public Task ReadyAsync(CancellationToken ct) => LineAsync(ct);

    public void Go()
    {
        _process.StandardInput.WriteLine("go");
        _process.StandardInput.Flush();
    }

    /// <summary>Reads the next line of JSON.</summary>
    /// <exception cref="InvalidOperationException">The client failed; the message has its output.</exception>
    public async Task<T> AnswerAsync<T>(CancellationToken ct) => JsonSerializer.Deserialize<T>(await LineAsync(ct), Names)!;

    /// <summary>Closes stdin, reads the last line, and waits for the process to exit.</summary>
    public async Task<T> EndAsync<T>(CancellationToken ct)
    {
        _process.StandardInput.Close();
        return await AnswerAsync<T>(ct);
    }

    /// <summary>Lets the client close its sessions and exit, and kills it if it does not.</summary>
    public async Task EndedAsync(CancellationToken ct)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(ct);
        timeout.CancelAfter(LastWork);
        await _process.WaitForExitAsync(timeout.Token);
    }

    public async ValueTask DisposeAsync()
    {
        if (!_process.HasExited)
        {
            _process.Kill();
            await _process.WaitForExitAsync();
        }
        _process.Dispose();
    }

    private async Task<string> LineAsync(CancellationToken ct) =>
        await _process.StandardOutput.ReadLineAsync(ct) ?? throw new InvalidOperationException($"the load client failed: {await _errors}");
}
