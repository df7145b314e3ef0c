namespace Skep.Bench.Shared;

/// <summary>The C program in a benchmark's client/, compiled into a temporary directory.</summary>
internal sealed class CompiledClient : IDisposable
{
    private const string Compiler = "/usr/bin/gcc";

    private readonly string _directory = Directory.CreateTempSubdirectory("skep-bench-load-").FullName;

    private CompiledClient()
    {
    }

    public string Program => Path.Combine(_directory, "load");

    /// <param name="benchmark">The benchmark's directory.</param>
    /// <param name="package">The Debian package with the client's library.</param>
    /// <param name="header">A file of that package.</param>
    /// <param name="flags">Definitions and libraries for the compiler.</param>
    /// <exception cref="InvalidOperationException">The compiler or the library is missing, or compilation failed.</exception>
    public static async Task<CompiledClient> CompileAsync(string benchmark, string package, string header, string[] flags)
    {
        if (!File.Exists(Compiler) || !File.Exists(header))
        {
            throw new InvalidOperationException(
                $"the load client cannot be compiled here: apt-get install gcc libc6-dev {package}");
        }
        var client = new CompiledClient();
        try
        {
            string[] sources = Directory.GetFiles(Path.Combine(AppContext.BaseDirectory, benchmark, "client"), "*.c");
            await Machine.RunAsync(
                Compiler, ["-std=gnu11", "-O2", "-Wall", "-o", client.Program, .. sources, .. flags, "-lpthread"]);
            return client;
        }
        catch
        {
            client.Dispose();
            throw;
        }
    }

    public void Dispose() => Directory.Delete(_directory, recursive: true);
}
