using System.Diagnostics;
using System.Text;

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
        StringBuilder output = new(), errors = new();
        var reading = Task.WhenAll(
            ReadAsync(process.StandardOutput, output, deadline.Token), ReadAsync(process.StandardError, errors, deadline.Token));
        try
        {
            await process.StandardInput.WriteAsync(input);
            process.StandardInput.Close();
            await Task.WhenAll(reading, process.WaitForExitAsync(deadline.Token));
            return new Said(process.ExitCode, output.ToString(), errors.ToString());
        }
        catch (OperationCanceledException)
        {
            process.Kill();
            throw new TimeoutException(
                $"{program} {string.Join(' ', start.ArgumentList)} did not end within {(timeout ?? Timeout).TotalSeconds:0} s. "
                + $"It printed:\n{output}{errors}");
        }
    }

    // Unlike ReadToEndAsync, it keeps what it has read when it is canceled.
    private static async Task ReadAsync(StreamReader reader, StringBuilder text, CancellationToken ct)
    {
        char[] buffer = new char[4096];
        for (int count; (count = await reader.ReadAsync(buffer, ct)) > 0;)
        {
            text.Append(buffer, 0, count);
        }
    }
}
