using System.Diagnostics;
using System.Text;
using Swarmctl.Connection;

namespace Swarmctl.Images;

/// <summary>Runs the user's <c>docker build</c>, and shows its output as errors, so that it does not mix with the command's own.</summary>
internal sealed class DockerBuild(Session s, DockerCommand docker, bool isSilent)
{
    /// <summary>Its standard input.</summary>
    public string? Dockerfile { get; init; }

    /// <summary>They are added to its environment.</summary>
    public IEnumerable<KeyValuePair<string, string>> Variables { get; init; } = [];

    /// <returns>The exit code.</returns>
    public async Task<int> RunAsync(string image, IEnumerable<string> flags, CancellationToken ct)
    {
        string[] arguments = ["build", $"--tag={image}", .. isSilent ? ["--quiet"] : (string[])[], .. flags];
        using Process process = docker.Start(arguments, start =>
        {
            // BuildKit draws its progress on a terminal itself.
            start.RedirectStandardError = !s.Around.ErrorIsTerminal();
            start.RedirectStandardInput = true;
            foreach ((string name, string value) in Variables)
            {
                start.Environment[name] = value;
            }
        });
        using CancellationTokenRegistration cancellation = ct.Register(() => process.Kill(entireProcessTree: true));
        var errors = TextWriter.Synchronized(s.Errors);
        await Task.WhenAll(
            WriteInputAsync(process, Dockerfile ?? ""),
            CopyAsync(process.StandardOutput, isSilent ? TextWriter.Null : errors),
            process.StartInfo.RedirectStandardError ? CopyAsync(process.StandardError, errors) : Task.CompletedTask);
        await process.WaitForExitAsync(ct);
        ct.ThrowIfCancellationRequested();
        return process.ExitCode;
    }

    private static async Task WriteInputAsync(Process process, string text)
    {
        try
        {
            await using Stream input = process.StandardInput.BaseStream;
            await input.WriteAsync(Encoding.UTF8.GetBytes(text));
        }
        catch (IOException)
        {
            // The command has ended without reading it, and its exit code says why.
        }
    }

    private static async Task CopyAsync(StreamReader from, TextWriter to)
    {
        char[] buffer = new char[4096];
        for (int count; (count = await from.ReadAsync(buffer)) > 0;)
        {
            to.Write(buffer, 0, count);
        }
    }
}
