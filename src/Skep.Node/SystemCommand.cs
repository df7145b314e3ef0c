using System.Diagnostics;

namespace Skep.Node;

/// <summary>Runs programs of the system, such as <c>systemctl</c>.</summary>
public static class SystemCommand
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    /// <summary>Runs a program and returns its exit code and all that it wrote.</summary>
    /// <exception cref="NodeStartException">The program is missing, or does not end.</exception>
    public static async Task<(int ExitCode, string Output)> TryAsync(string program, string[] arguments, CancellationToken ct)
    {
        var start = new ProcessStartInfo(program, arguments) { RedirectStandardOutput = true, RedirectStandardError = true };
        using Process process = Start(start);
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(ct);
        timeout.CancelAfter(Timeout);
        Task<string> output = process.StandardOutput.ReadToEndAsync(timeout.Token);
        Task<string> errors = process.StandardError.ReadToEndAsync(timeout.Token);
        try
        {
            await process.WaitForExitAsync(timeout.Token);
            return (process.ExitCode, (await errors + await output).Trim());
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            process.Kill();
            throw new NodeStartException(
                $"`{program} {string.Join(' ', arguments)}` has not ended within {Timeout.TotalMinutes:0} minutes; run it by "
                + "hand to see why");
        }
    }

    /// <summary>Runs a program that must succeed.</summary>
    /// <exception cref="NodeStartException">It has failed; the message says what it wrote.</exception>
    public static async Task RunAsync(string program, string[] arguments, CancellationToken ct)
    {
        (int exitCode, string output) = await TryAsync(program, arguments, ct);
        if (exitCode != 0)
        {
            throw new NodeStartException($"`{program} {string.Join(' ', arguments)}` failed: {output}");
        }
    }

    private static Process Start(ProcessStartInfo start)
    {
        try
        {
            return Process.Start(start)!;
        }
        catch (System.ComponentModel.Win32Exception e)
        {
            throw new NodeStartException($"{start.FileName} cannot be run: {e.Message}", e);
        }
    }
}
