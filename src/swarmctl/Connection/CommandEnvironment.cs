using System.Collections;
using System.CommandLine;
using Microsoft.Win32.SafeHandles;
using Swarmctl.Output;

namespace Swarmctl.Connection;

/// <summary>Everything outside the process that a command uses besides its connection, so that tests can replace it.</summary>
internal sealed class CommandEnvironment : InvocationConfiguration
{
    private readonly Lazy<Stream> _input = new(Console.OpenStandardInput);
    private byte[]? _read;
    private readonly HashSet<string> _warnings = [];
    private readonly Dictionary<string, string> _texts = [];
    private int _warned;

    public CommandEnvironment()
    {
        EnableDefaultExceptionHandler = false;

        // An interrupt simply ends the process; handling it would need a thread.
        ProcessTerminationTimeout = null;
    }

    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>Standard input; null to use the process's own.</summary>
    public Stream? Input { get; init; }

    /// <summary>Whether standard output is a terminal, so that progress may redraw lines.</summary>
    public Func<bool> IsTerminal { get; init; } = static () => !Console.IsOutputRedirected;

    /// <summary>Whether standard error is a terminal.</summary>
    public Func<bool> ErrorIsTerminal { get; init; } = static () => !Console.IsErrorRedirected;

    /// <summary>Whether standard input is a terminal.</summary>
    public Func<bool> InputIsTerminal { get; init; } = static () => !Console.IsInputRedirected;

    /// <summary>The value of an environment variable; null if it is not set.</summary>
    public Func<string, string?> Variable { get; init; } = Environment.GetEnvironmentVariable;

    /// <summary>All environment variables.</summary>
    public Func<Dictionary<string, string>> Variables { get; init; } = static () => Environment.GetEnvironmentVariables()
        .Cast<DictionaryEntry>().ToDictionary(static v => (string)v.Key, static v => (string?)v.Value ?? "");

    /// <summary>The directory in which compose files are searched.</summary>
    public Func<string> WorkingDirectory { get; init; } = Directory.GetCurrentDirectory;

    /// <summary>Standard output as a byte stream, for keys that may contain any bytes.</summary>
    public Func<Stream> KeyOutput { get; init; } = static () => new DescriptorStream(1);

    /// <summary>Standard error as a byte stream, for what a command in a task writes there.</summary>
    public Func<Stream> ErrorOutput { get; init; } = static () => new DescriptorStream(2);

    /// <summary>Asks the user for a secret without showing it; null if there is no terminal.</summary>
    public Func<string, string?> AskSecret { get; init; } = static prompt => TerminalSecret.Ask(prompt);

    /// <summary>Asks twice for a new passphrase.</summary>
    /// <exception cref="UserException">There is no terminal, or the two inputs differ.</exception>
    public string AskPassphraseTwice()
    {
        string first = AskSecret("Passphrase: ")
            ?? throw new UserException("there is no terminal to prompt for a passphrase; specify --passphrase-file or --with-unlock-key");
        return AskSecret("Repeat passphrase: ") == first ? first : throw new UserException("the two passphrases differ; try again");
    }

    /// <summary>
    /// Warns about an effect that the user may not expect. A repeated warning is printed once, for example when the change has to be sent
    /// again.
    /// </summary>
    public void Warn(string text)
    {
        if (_warnings.Add(text))
        {
            Error.WriteLine("Warning: " + text);
        }
    }

    /// <summary>Warns, once per command, that a response may be stale.</summary>
    public void WarnOfStale(string text)
    {
        if (Interlocked.Exchange(ref _warned, 1) == 0)
        {
            Error.WriteLine("Warning: " + text);
        }
    }

    /// <summary>Turns that warning off, for a command that causes elections itself and waits for their end.</summary>
    public void ExpectElections() => Volatile.Write(ref _warned, 1);

    /// <summary>Unbuffered standard input. .NET's own stream waits for complete lines on a terminal.</summary>
    public Stream OpenInput() => Input ?? new FileStream(new SafeFileHandle(0, ownsHandle: false), FileAccess.Read, bufferSize: 0);

    /// <summary>The bytes of standard input. They are kept, because a change may have to be sent again.</summary>
    public async Task<byte[]> ReadInputAsync(Func<Stream, Task<byte[]>> readAll) =>
        _read ??= await readAll(Input ?? _input.Value);

    /// <summary>The text of a file. It is kept like standard input, because the file may be a pipe.</summary>
    /// <exception cref="IOException">The file cannot be read, or is longer than allowed.</exception>
    /// <exception cref="UnauthorizedAccessException">The user may not read it.</exception>
    public string ReadText(string path, int maxBytes)
    {
        if (!_texts.TryGetValue(path, out string? text))
        {
            using FileStream file = File.OpenRead(path);
            byte[] bytes = new byte[maxBytes + 1];
            int length = file.ReadAtLeast(bytes, bytes.Length, throwOnEndOfStream: false);
            using var reader = new StreamReader(new MemoryStream(bytes, 0, length));
            _texts[path] = text = length <= maxBytes
                ? reader.ReadToEnd()
                : throw new IOException($"{path} is longer than {maxBytes} bytes");
        }
        return text;
    }
}
