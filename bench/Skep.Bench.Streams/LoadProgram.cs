using System.Text.Json;
using Skep.Bench.Shared;

namespace Skep.Bench.Streams;

/// <summary>The result of a load client run. Fields that it does not report are 0.</summary>
/// <param name="Count">Records that were acknowledged, or read.</param>
/// <param name="Seconds">How long that took.</param>
/// <param name="P50">The p50 latency in microseconds.</param>
/// <param name="P99">The p99 latency in microseconds.</param>
/// <param name="Errors">Rejected records.</param>
/// <param name="GapMs">The longest time between two acknowledgements.</param>
internal sealed record LoadResult(long Count, double Seconds, long P50, long P99, long Errors, double GapMs)
{
    public double PerSecond => Count / Seconds;
}

/// <summary>The client in client/, compiled into a temporary directory.</summary>
internal sealed class LoadProgram : IDisposable
{
    private static readonly JsonSerializerOptions Names = new() { PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower };
    private readonly string _directory = Directory.CreateTempSubdirectory("skep-bench-load-").FullName;

    private LoadProgram()
    {
    }

    private string Program => Path.Combine(_directory, "load");

    /// <exception cref="InvalidOperationException">The compiler or the library is missing.</exception>
    public static async Task<LoadProgram> CompileAsync()
    {
        if (!File.Exists("/usr/bin/gcc") || !File.Exists("/usr/include/librdkafka/rdkafka.h"))
        {
            throw new InvalidOperationException("the load client cannot be compiled here: apt-get install gcc libc6-dev librdkafka-dev");
        }
        var program = new LoadProgram();
        string[] sources = Directory.GetFiles(Path.Combine(AppContext.BaseDirectory, "client"), "*.c");
        await Machine.RunAsync("/usr/bin/gcc", ["-std=gnu11", "-O2", "-Wall", "-o", program.Program, .. sources, "-lrdkafka", "-lpthread"]);
        return program;
    }

    public Task<string> AskAsync(params string[] arguments) => Machine.RunAsync(Program, arguments);

    public async Task<LoadResult> RunAsync(params string[] arguments) =>
        JsonSerializer.Deserialize<LoadResult>(await AskAsync(arguments), Names)!;

    public void Dispose() => Directory.Delete(_directory, recursive: true);
}
