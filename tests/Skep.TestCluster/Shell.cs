using System.Diagnostics;

namespace Skep.TestCluster;

/// <summary>What a program said, and how it ended.</summary>
internal sealed record Said(int Exit, string Output, string Errors)
{
    /// <summary>Its output, if it ended well.</summary>
    public string Ok => Exit == 0 ? Output : throw new InvalidOperationException($"it ended with {Exit}: {Errors}{Output}");
}

/// <summary>Runs commands to completion.</summary>
internal static class Shell
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    /// <param name="program">What is run.</param>
    /// <param name="arguments">With what.</param>
    /// <param name="input">What it reads.</param>
    /// <param name="environment">Variables set besides.</param>
    /// <param name="timeout">When it must have ended; a minute where none is given.</param>
    public static async Task<Said> RunAsync(
        string program,
        IEnumerable<string> arguments,
        string? input = null,
        IReadOnlyDictionary<string, string>? environment = null,
        TimeSpan? timeout = null)
    {
        var start = new ProcessStartInfo(program, arguments)
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            RedirectStandardInput = true,
        };
        foreach ((string name, string value) in environment ?? new Dictionary<string, string>())
        {
            start.Environment[name] = value;
        }
        using Process process = Process.Start(start)!;
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        deadline.CancelAfter(timeout ?? Timeout);
        try
        {
            Task<string> output = process.StandardOutput.ReadToEndAsync(
                deadline.Token), errors = process.StandardError.ReadToEndAsync(deadline.Token);
            await process.StandardInput.WriteAsync(input);
            process.StandardInput.Close();
            await process.WaitForExitAsync(deadline.Token);
            return new Said(process.ExitCode, await output, await errors);
        }
        catch (OperationCanceledException)
        {
            process.Kill();
            throw new TimeoutException(
                $"{program} {string.Join(' ', start.ArgumentList)} did not end within {(timeout ?? Timeout).TotalSeconds:0} s");
        }
    }
}
