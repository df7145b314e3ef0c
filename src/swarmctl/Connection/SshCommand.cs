using System.Diagnostics;

namespace Swarmctl.Connection;

/// <summary>The result of a remote command.</summary>
/// <param name="ExitCode">Its own exit code; <see cref="Broken"/> if the connection failed or was lost.</param>
/// <param name="Errors">The last lines that it or <c>ssh</c> wrote to standard error.</param>
internal sealed record SshResult(int ExitCode, IReadOnlyList<string> Errors)
{
    /// <summary>What <c>ssh</c> returns for errors of its own (ssh(1)).</summary>
    public const int Broken = 255;
}

/// <summary>Runs a command on another machine by the system's <c>ssh</c>, with the user's own keys and settings.</summary>
internal static class SshCommand
{
    private const int MaxErrorLines = 20;

    // No prompts, which would interleave when several machines are contacted concurrently. A dead connection times out.
    private static readonly string[] Settings =
    [
        "-T", "-o", "BatchMode=yes", "-o", "ConnectTimeout=15", "-o", "ServerAliveInterval=10", "-o", "ServerAliveCountMax=3",
    ];

    /// <summary>Runs a command to its end.</summary>
    /// <param name="machine">Where.</param>
    /// <param name="command">A line for the shell there.</param>
    /// <param name="write">Writes the command's standard input.</param>
    /// <param name="read">Called with each line of its standard output.</param>
    /// <param name="ct">Ends <c>ssh</c>, and with it the connection.</param>
    /// <exception cref="UnreachableException">There is no <c>ssh</c> here.</exception>
    public static async Task<SshResult> RunAsync(
        SshMachine machine, string command, Func<Stream, Task> write, Action<string> read, CancellationToken ct)
    {
        using Process ssh = Start([.. Settings, .. machine.Arguments, command]);
        using CancellationTokenRegistration ending = ct.Register(() => End(ssh));
        var errors = new Queue<string>();
        Task output = EachLineAsync(ssh.StandardOutput, read);
        Task complaints = EachLineAsync(
            ssh.StandardError,
            line =>
            {
                errors.Enqueue(line);
                if (errors.Count > MaxErrorLines)
                {
                    errors.Dequeue();
                }
            });
        try
        {
            await write(ssh.StandardInput.BaseStream);
        }
        catch (IOException)
        {
            // The command ended before it had read all. Its exit code says why.
        }
        finally
        {
            Close(ssh.StandardInput);
        }
        await Task.WhenAll(output, complaints, ssh.WaitForExitAsync(CancellationToken.None));
        ct.ThrowIfCancellationRequested();
        return new SshResult(ssh.ExitCode, [.. errors]);
    }

    // Whatever went wrong, the other side must not wait for more.
    private static void Close(StreamWriter input)
    {
        try
        {
            input.Close();
        }
        catch (IOException)
        {
            // It has ended already.
        }
    }

    private static Process Start(IReadOnlyList<string> arguments)
    {
        var start = new ProcessStartInfo("ssh", arguments)
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        try
        {
            return Process.Start(start)!;
        }
        catch (System.ComponentModel.Win32Exception)
        {
            throw new UnreachableException(SshConnection.MissingClient);
        }
    }

    private static void End(Process ssh)
    {
        try
        {
            ssh.Kill();
        }
        catch (Exception e) when (e is InvalidOperationException or System.ComponentModel.Win32Exception)
        {
            // It has ended.
        }
    }

    private static async Task EachLineAsync(StreamReader lines, Action<string> read)
    {
        while (await lines.ReadLineAsync() is { } line)
        {
            read(line);
        }
    }
}
