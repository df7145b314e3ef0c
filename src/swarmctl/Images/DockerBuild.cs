using System.Diagnostics;
using System.Text;
using Swarmctl.Connection;

namespace Swarmctl.Images;

/// <summary>Runs the user's <c>docker build</c>, and shows its output as errors, so that it does not mix with the command's own.</summary>
internal sealed class DockerBuild(Session s, DockerCommand docker, bool isSilent)
{
    // With the containerd image store, BuildKit can lose a race with the garbage collector (moby/buildkit#6521).
    private const string SnapshotRace = "failed to prepare extraction snapshot";
    private const int KeptCharacters = 4096;

    /// <summary>Its standard input.</summary>
    public string? Dockerfile { get; init; }

    /// <summary>They are added to its environment.</summary>
    public IEnumerable<KeyValuePair<string, string>> Variables { get; init; } = [];

    /// <returns>The exit code.</returns>
    public async Task<int> RunAsync(string image, IEnumerable<string> flags, CancellationToken ct)
    {
        string[] arguments = ["build", $"--tag={image}", .. isSilent ? ["--quiet"] : (string[])[], .. flags];
        (int exitCode, string lastErrors) = await RunOnceAsync(arguments, ct);
        if (exitCode != 0 && lastErrors.Contains(SnapshotRace, StringComparison.Ordinal))
        {
            s.Around.Warn("Docker lost a snapshot while it unpacked the image; building again");
            (exitCode, _) = await RunOnceAsync(arguments, ct);
        }
        return exitCode;
    }

    private async Task<(int ExitCode, string LastErrors)> RunOnceAsync(string[] arguments, CancellationToken ct)
    {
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
        Task<string> lastErrors = process.StartInfo.RedirectStandardError ? CopyAsync(process.StandardError, errors) : Task.FromResult("");
        await Task.WhenAll(
            WriteInputAsync(process, Dockerfile ?? ""), CopyAsync(process.StandardOutput, isSilent ? TextWriter.Null : errors), lastErrors);
        await process.WaitForExitAsync(ct);
        ct.ThrowIfCancellationRequested();
        return (process.ExitCode, await lastErrors);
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

    /// <returns>The end of the text.</returns>
    private static async Task<string> CopyAsync(StreamReader from, TextWriter to)
    {
        string end = "";
        char[] buffer = new char[4096];
        for (int count; (count = await from.ReadAsync(buffer)) > 0;)
        {
            to.Write(buffer, 0, count);
            end = string.Concat(end.AsSpan(Math.Max(0, end.Length - KeptCharacters)), buffer.AsSpan(0, count));
        }
        return end;
    }
}
