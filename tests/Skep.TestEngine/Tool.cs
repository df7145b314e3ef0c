using System.Diagnostics;

namespace Skep.TestEngine;

/// <summary>Programs that prepare a test.</summary>
public static class Tool
{
    /// <summary>Runs a program to its end.</summary>
    /// <returns>Whether it succeeded, and what it printed as errors.</returns>
    public static async Task<(bool Succeeded, string Errors)> TryAsync(
        string program, string[] arguments, IReadOnlyDictionary<string, string>? environment = null)
    {
        var start = new ProcessStartInfo(program, arguments) { RedirectStandardOutput = true, RedirectStandardError = true };
        foreach ((string name, string value) in environment ?? new Dictionary<string, string>())
        {
            start.Environment[name] = value;
        }

        using Process process = Process.Start(start)!;
        Task<string> output = process.StandardOutput.ReadToEndAsync();
        string errors = await process.StandardError.ReadToEndAsync();
        await output;
        await process.WaitForExitAsync();
        return (process.ExitCode == 0, errors.Trim());
    }

    /// <exception cref="InvalidOperationException">It failed.</exception>
    public static async Task RunAsync(string program, params string[] arguments)
    {
        if (await TryAsync(program, arguments) is (false, var errors))
        {
            throw new InvalidOperationException($"{program} {string.Join(' ', arguments)}: {errors}");
        }
    }

    /// <summary>Runs a command, and returns its output.</summary>
    /// <exception cref="InvalidOperationException">It failed.</exception>
    public static async Task<string> OutputAsync(string[] command)
    {
        using Process process = Process.Start(
            new ProcessStartInfo(command[0], command[1..]) { RedirectStandardOutput = true, RedirectStandardError = true })!;
        Task<string> output = process.StandardOutput.ReadToEndAsync();
        string errors = await process.StandardError.ReadToEndAsync();
        await process.WaitForExitAsync();
        return process.ExitCode == 0
            ? await output
            : throw new InvalidOperationException($"{string.Join(' ', command)} exited with {process.ExitCode}: {errors}{await output}");
    }

    /// <summary>Repeats a program until it succeeds.</summary>
    /// <exception cref="TimeoutException">It has failed for half a minute.</exception>
    public static async Task UntilAsync(string program, string[] arguments, IReadOnlyDictionary<string, string>? environment = null)
    {
        long start = Stopwatch.GetTimestamp();
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
        while (await TryAsync(program, arguments, environment) is (false, var errors))
        {
            if (Stopwatch.GetElapsedTime(start) > TimeSpan.FromSeconds(30))
            {
                throw new TimeoutException($"{program} {string.Join(' ', arguments)} still fails after 30 s: {errors}");
            }

            await timer.WaitForNextTickAsync();
        }
    }

    /// <summary>Ends a program that a test has started, with what it started itself.</summary>
    public static async Task EndAsync(Process? process)
    {
        if (process is not null)
        {
            process.Kill(entireProcessTree: true);
            await process.WaitForExitAsync();
            process.Dispose();
        }
    }
}
