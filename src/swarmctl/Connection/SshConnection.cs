using System.Diagnostics;

namespace Swarmctl.Connection;

/// <summary>
/// Reaches a control socket on another machine by the system's <c>ssh</c>, with the user's own keys and settings. <c>ssh</c> runs <see
/// cref="DialCommand"/> there, which connects its standard input and output to the socket. No port is opened on either side.
/// </summary>
internal static class SshConnection
{
    /// <summary>The line that the other side writes once it has reached the socket.</summary>
    public const string Ready = "skep-connected\n";

    /// <summary>The error if <c>ssh</c> is not installed.</summary>
    public const string MissingClient = "there is no ssh on this machine's PATH; install an ssh client";

    /// <summary>The connect timeout if ssh has to log in first, which may prompt the user.</summary>
    public static readonly TimeSpan LoginTimeout = TimeSpan.FromSeconds(60);

    private const string Scheme = "ssh://";
    private const int NoClient = 254;

    /// <summary>Whether a socket's name is that of a socket on another machine.</summary>
    public static bool IsFor(string socket) => socket.StartsWith(Scheme, StringComparison.OrdinalIgnoreCase);

    /// <summary>Connects to <c>ssh://[user@]host[:port][/path/of/socket]</c>.</summary>
    /// <param name="isQuiet">Whether to suppress the error output of ssh and the remote side, because the caller retries.</param>
    /// <exception cref="UnreachableException">There is no connection; the message says why.</exception>
    public static async Task<Stream> ConnectAsync(string socket, bool isQuiet, CancellationToken ct)
    {
        Process ssh = Start(Arguments(socket), isQuiet);
        var stream = new ProcessStream(ssh);
        int exitCode = 0;
        try
        {
            byte[] greeting = new byte[Ready.Length];
            int read = await stream.ReadAtLeastAsync(greeting, greeting.Length, throwOnEndOfStream: false, ct);
            if (read == greeting.Length && System.Text.Encoding.ASCII.GetString(greeting) == Ready)
            {
                return stream;
            }
            if (read < greeting.Length)
            {
                await ssh.WaitForExitAsync(ct);
                exitCode = ssh.ExitCode;
            }
        }
        catch (OperationCanceledException)
        {
            await stream.DisposeAsync();
            throw;
        }
        await stream.DisposeAsync();
        throw new UnreachableException(exitCode switch
        {
            NoClient => MissingClient,
            127 => "there is no swarmctl on the PATH of commands that ssh runs there; install Skep there, or link it into /usr/local/bin",
            0 => "unexpected output from the remote machine: its shell's startup files must print nothing",
            255 => "ssh could not connect, for the reason above",
            _ => "the remote control socket could not be reached, for the reason above",
        });
    }

    /// <summary>Connects to a port through an ssh tunnel. If that fails, reading from the stream throws with ssh's message.</summary>
    /// <exception cref="UnreachableException">There is no <c>ssh</c> here.</exception>
    public static Stream Forward(SshMachine machine, string host, int port) => new ProcessStream(
        Start(["-W", $"[{host}]:{port}", .. machine.Arguments], isQuiet: false, keepsErrors: true));

    // An interrupt goes to the whole foreground process group. This command still needs its connection then, to clean up.
    private static Process Start(IReadOnlyList<string> arguments, bool isQuiet, bool keepsErrors = false)
    {
        string script = $"command -v ssh >/dev/null || exit {NoClient}; trap '' INT; exec ssh \"$@\"{(isQuiet ? " 2>/dev/null" : "")}";
        ProcessStartInfo start = OperatingSystem.IsWindows()
            ? new("ssh", arguments)
            : new("/bin/sh", ["-c", script, "ssh", .. arguments]);
        (start.RedirectStandardInput, start.RedirectStandardOutput, start.RedirectStandardError) = (true, true, keepsErrors);
        try
        {
            return Process.Start(start)!;
        }
        catch (System.ComponentModel.Win32Exception)
        {
            throw new UnreachableException(MissingClient);
        }
    }

    /// <summary>The arguments of <c>ssh</c>.</summary>
    /// <exception cref="UnreachableException">The address is wrong.</exception>
    internal static IReadOnlyList<string> Arguments(string socket)
    {
        (SshMachine machine, string path) = SshMachine.Parse(socket)
            ?? throw new UnreachableException("expected ssh://user@host, ssh://host:2222 or ssh://host/path/of/swarmd.sock");
        return
        [
            "-T",
            .. machine.Arguments,
            // The shell there reads this line.
            path.Length > 1 ? $"swarmctl --socket {Quote(path)} {DialCommand.Name}" : $"swarmctl {DialCommand.Name}",
        ];
    }

    /// <summary>One word for the shell on the other machine.</summary>
    public static string Quote(string word) => $"'{word.Replace("'", @"'\''", StringComparison.Ordinal)}'";

    /// <summary>The standard input and output of a program. Disposing it ends the program.</summary>
    private sealed class ProcessStream(Process process) : Stream
    {
        private readonly Stream _output = process.StandardOutput.BaseStream;
        private readonly Stream _input = process.StandardInput.BaseStream;
        private readonly Task<string>? _errors = process.StartInfo.RedirectStandardError ? LastErrorsAsync(process.StandardError) : null;

        public override bool CanRead => true;

        public override bool CanSeek => false;

        public override bool CanWrite => true;

        public override long Length => throw new NotSupportedException();

        public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

        public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            int read = await _output.ReadAsync(buffer, cancellationToken);
            if (read == 0 && !buffer.IsEmpty && _errors is not null)
            {
                await process.WaitForExitAsync(cancellationToken);
                if (process.ExitCode != 0)
                {
                    throw new IOException($"ssh: {await _errors.WaitAsync(cancellationToken)}");
                }
            }
            return read;
        }

        public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
            ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

        public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            await _input.WriteAsync(buffer, cancellationToken);
            await _input.FlushAsync(cancellationToken);
        }

        public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
            WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

        public override int Read(byte[] buffer, int offset, int count) => _output.Read(buffer, offset, count);

        public override void Write(byte[] buffer, int offset, int count) => _input.Write(buffer, offset, count);

        public override void Flush() => _input.Flush();

        public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

        public override void SetLength(long value) => throw new NotSupportedException();

        protected override void Dispose(bool disposing)
        {
            if (disposing)
            {
                try
                {
                    process.Kill();
                }
                catch (Exception e) when (e is InvalidOperationException or System.ComponentModel.Win32Exception)
                {
                    // It has ended.
                }
                process.Dispose();
            }
            base.Dispose(disposing);
        }

        private static async Task<string> LastErrorsAsync(StreamReader errors)
        {
            (string? previous, string? last) = (null, null);
            while (await errors.ReadLineAsync() is { } line)
            {
                (previous, last) = (last, line);
            }
            return previous is null ? last ?? "it failed" : $"{previous}; {last}";
        }
    }
}

/// <summary>A manager cannot be reached; the message says why.</summary>
internal sealed class UnreachableException(string message) : IOException(message);
