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

/// <summary>The load generator in client/.</summary>
internal sealed class LoadProgram(CompiledClient compiled) : IDisposable
{
    private static readonly JsonSerializerOptions Names = new() { PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower };

    public static async Task<LoadProgram> CompileAsync() => new(await CompiledClient.CompileAsync(
        "Streams", "librdkafka-dev", "/usr/include/librdkafka/rdkafka.h", ["-lrdkafka"]));

    public Task<string> AskAsync(params string[] arguments) => Machine.RunAsync(compiled.Program, arguments);

    public async Task<LoadResult> RunAsync(params string[] arguments) =>
        JsonSerializer.Deserialize<LoadResult>(await AskAsync(arguments), Names)!;

    public void Dispose() => compiled.Dispose();
}
