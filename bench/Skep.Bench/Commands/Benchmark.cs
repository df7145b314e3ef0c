using System.CommandLine;
using Grpc.Core;

namespace Skep.Bench.Commands;

/// <summary>A subcommand of this program.</summary>
internal sealed class Benchmark(string name, string description) : Command(name, description)
{
    public const int Failed = 255;
    private const int Interrupted = 130;
    private static readonly TimeSpan CleanupTimeout = TimeSpan.FromMinutes(1);

    /// <summary>Where the runtime must differ from its defaults.</summary>
    public RuntimeSettings Runtime { get; init; } = [];

    /// <summary>Whether SIGINT and SIGTERM cancel the action's token. Otherwise they end the process.</summary>
    public bool IsCancellable { get; init; }

    /// <summary>Runs the benchmark that the command line selects, or prints help.</summary>
    /// <returns>The exit code.</returns>
    public static async Task<int> RunAsync(ParseResult parsed)
    {
        if (parsed.Errors.Count > 0)
        {
            await parsed.InvokeAsync();
            return Failed;
        }
        Benchmark? selected = parsed.RootCommandResult.Command.Subcommands.OfType<Benchmark>()
            .FirstOrDefault(benchmark => parsed.GetResult(benchmark) is not null);
        var invocation = new InvocationConfiguration
        {
            EnableDefaultExceptionHandler = false,
            ProcessTerminationTimeout = selected is { IsCancellable: true } ? CleanupTimeout : null,
        };
        try
        {
            bool runsBenchmark = parsed.Action == parsed.CommandResult.Command.Action;
            if (runsBenchmark)
            {
                selected?.Runtime.Apply(selected.Name);
            }
            return await parsed.InvokeAsync(invocation);
        }
        catch (OperationCanceledException e) when (selected is { IsCancellable: true })
        {
            Console.Error.WriteLine($"Error: {e.Message}");
            return Interrupted;
        }
        catch (Exception e) when (e is FormatException or InvalidOperationException or TimeoutException or RpcException)
        {
            Console.Error.WriteLine($"Error: {e.Message}");
            return Failed;
        }
    }
}
