using Skep.Bench.Shared;

namespace Skep.Bench.Coordination;

/// <summary>The client in client/, compiled into a temporary directory.</summary>
internal sealed class LoadProgram : IDisposable
{
    private const string Compiler = "/usr/bin/gcc";
    private const string Header = "/usr/include/zookeeper/zookeeper.h";

    private readonly string _directory = Directory.CreateTempSubdirectory("skep-bench-load-").FullName;

    private LoadProgram()
    {
    }

    private string Path => System.IO.Path.Combine(_directory, "load");

    /// <exception cref="InvalidOperationException">The compiler or the library is missing, or compilation failed.</exception>
    public static async Task<LoadProgram> CompileAsync()
    {
        if (!File.Exists(Compiler) || !File.Exists(Header))
        {
            throw new InvalidOperationException(
                "the load client cannot be compiled here: apt-get install gcc libc6-dev libzookeeper-mt-dev");
        }
        var program = new LoadProgram();
        try
        {
            string[] sources = Directory.GetFiles(System.IO.Path.Combine(AppContext.BaseDirectory, "client"), "*.c");
            await Machine.RunAsync(
                Compiler, ["-std=gnu11", "-O2", "-Wall", "-DTHREADED", "-o", program.Path, .. sources, "-lzookeeper_mt", "-lpthread"]);
            return program;
        }
        catch
        {
            program.Dispose();
            throw;
        }
    }

    public LoadClient Start(params string[] arguments) => new(Path, arguments);

    /// <summary>Runs a client to completion.</summary>
    public async Task RunAsync(CancellationToken ct, params string[] arguments)
    {
        await using LoadClient client = Start(arguments);
        await client.AnswerAsync<LoadResult>(ct);
    }

    public void Dispose() => Directory.Delete(_directory, recursive: true);
}
