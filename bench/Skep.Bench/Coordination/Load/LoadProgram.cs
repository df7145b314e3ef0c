using Skep.Bench.Shared;

namespace Skep.Bench.Coordination;

/// <summary>The load generator in client/.</summary>
internal sealed class LoadProgram(CompiledClient compiled) : IDisposable
{
    public static async Task<LoadProgram> CompileAsync() => new(await CompiledClient.CompileAsync(
        "Coordination", "libzookeeper-mt-dev", "/usr/include/zookeeper/zookeeper.h", ["-DTHREADED", "-lzookeeper_mt"]));

    public LoadClient Start(params string[] arguments) => new(compiled.Program, arguments);

    /// <summary>Runs a client to completion.</summary>
    public async Task RunAsync(CancellationToken ct, params string[] arguments)
    {
        await using LoadClient client = Start(arguments);
        await client.AnswerAsync<LoadResult>(ct);
    }

    public void Dispose() => compiled.Dispose();
}
