using System.Diagnostics;
using System.Text.Json;

namespace Skep.Acceptance.Streams;

/// <summary>A producer and two consumers of librdkafka, at work on a topic with one partition.</summary>
internal sealed class StormClient(Process process) : IAsyncDisposable
{
    private const int Rate = 1_000;
    private static readonly JsonSerializerOptions Names = new(JsonSerializerDefaults.Web);

    public string State => process.HasExited ? $"the client has exited with {process.ExitCode}" : "the client runs";

    /// <param name="servers">The brokers.</param>
    /// <param name="wrapper">What runs the client in a network namespace.</param>
    public static async Task<StormClient> StartAsync(string servers, string topic, params string[] wrapper)
    {
        string script = Path.Combine(AppContext.BaseDirectory, "Streams", "clients", "storm.py");
        string[] command = [.. wrapper, "/usr/bin/python3", script, servers, topic, $"{Rate}"];
        Process process =
            Process.Start(new ProcessStartInfo(command[0], command[1..]) { RedirectStandardInput = true, RedirectStandardOutput = true })!;
        Assert.Equal("begun", await process.StandardOutput.ReadLineAsync(TestContext.Current.CancellationToken));
        return new StormClient(process);
    }

    /// <summary>Stops writing, and checks that every record was acknowledged, and read once and in order.</summary>
    public async Task EndAsync()
    {
        process.StandardInput.Close();
        string said = await process.StandardOutput.ReadToEndAsync(TestContext.Current.CancellationToken);
        Result result = JsonSerializer.Deserialize<Result>(said, Names)!;
        Assert.Equal(new Result(result.Sent, Acknowledged: result.Sent, Lost: 0, Twice: 0, Disordered: 0), result);
        Assert.NotEqual(0, result.Sent);
    }

    public async ValueTask DisposeAsync()
    {
        if (!process.HasExited)
        {
            process.Kill();
            await process.WaitForExitAsync();
        }

        process.Dispose();
    }

    private sealed record Result(int Sent, int Acknowledged, int Lost, int Twice, int Disordered);
}
