using Microsoft.Win32.SafeHandles;
using Swarmctl.Connection;
using Swarmctl.Output;
using Swarmctl.Sketches.Reading;

namespace Swarmctl.Sketches;

/// <summary>
/// A file to read, or standard input ("-"), or a pipe. Compressed text and text in other encodings is converted to plain UTF-8.
/// </summary>
internal sealed class InputFile : IDisposable
{
    private readonly Stream _stream;
    private readonly LineFile? _plain;

    private InputFile(Stream stream) => _stream = PlainText.Of(stream);

    private InputFile(SafeFileHandle handle, long lengthBytes)
    {
        Begin.Filled(RandomAccess.Read(handle, Begin.Free, 0));
        var whole = new FileStream(handle, FileAccess.Read, 0);
        if (!PlainText.Is(Begin.Content))
        {
            _stream = PlainText.Of(whole);
        }
        else if (ClassicMacStream.Suits(Begin.Content))
        {
            _stream = new ClassicMacStream(whole);
        }
        else
        {
            LengthBytes = lengthBytes;
            _plain = new LineFile(handle, lengthBytes);
            _stream = whole;
        }
        Begin.Truncate(0);
    }

    /// <summary>The size; 0 if it is unknown.</summary>
    public long LengthBytes { get; }

    /// <summary>Bytes that were read but not processed yet.</summary>
    public LineBuffer Begin { get; } = new();

    public static InputFile Open(string name, CommandEnvironment around, bool live)
    {
        try
        {
            if (name == "-")
            {
                return new InputFile(around.Input ?? (live ? new LiveInput() : Console.OpenStandardInput()));
            }
            SafeFileHandle handle = File.OpenHandle(name, options: FileOptions.SequentialScan);
            try
            {
                // Files that the kernel generates on reading (/proc) and block devices report a length of 0.
                return RandomAccess.GetLength(handle) is > 0 and var lengthBytes
                    ? new InputFile(handle, lengthBytes)
                    : new InputFile(new FileStream(handle, FileAccess.Read, 0));
            }
            catch (NotSupportedException)
            {
                // A pipe.
                return new InputFile(new FileStream(handle, FileAccess.Read, 0));
            }
        }
        catch (UserException e) when (name != "-")
        {
            throw new UserException($"{name}: {e.Message}");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException && !Posix.IsBrokenPipe(e))
        {
            throw new UserException(
                Directory.Exists(name) ? $"{name} cannot be read: it is a directory" : $"{name} cannot be read: {e.Message}");
        }
    }

    /// <summary>Reads more bytes; false at the end.</summary>
    public bool ReadMore()
    {
        try
        {
            int read = _stream.Read(Begin.Free);
            Begin.Filled(read);
            return read > 0;
        }
        catch (IOException e) when (!Posix.IsBrokenPipe(e))
        {
            throw new UserException($"reading stopped: {e.Message}");
        }
    }

    /// <summary>Passes all lines to the feeder's workers, in any order.</summary>
    /// <param name="feeder">Its workers receive the lines.</param>
    /// <param name="lines">Whether every newline ends a line, so that workers can begin anywhere in a file.</param>
    public void Feed(Feeder feeder, bool lines)
    {
        if (lines && _plain is not null)
        {
            feeder.FeedFile(_plain);
        }
        else
        {
            feeder.FeedStream(_stream, Begin.Content);
        }
    }

    /// <summary>Passes each line to one worker as soon as it is read.</summary>
    /// <param name="consumer">The worker.</param>
    /// <param name="progress">Receives the number of bytes read.</param>
    /// <param name="pause">Called before each wait for more input.</param>
    public void FeedInOrder(BufferConsumer consumer, Progress progress, Action pause)
    {
        bool mayHaveLine = true;
        while (true)
        {
            if (mayHaveLine)
            {
                Begin.Drop(consumer.TakeLines(Begin.Content));
                pause();
            }
            int held = Begin.Held;
            if (!ReadMore())
            {
                break;
            }

            progress.Add(Begin.Held - held);

            // A long line that arrives in small pieces is not searched from its beginning each time.
            mayHaveLine = Begin.Content[held..].ContainsAny((byte)'\n', (byte)'}');
        }
        if (Begin.Held > 0)
        {
            consumer.TakeLine(Begin.Content);
            pause();
        }
    }

    public void Dispose() => _stream.Dispose();
}
