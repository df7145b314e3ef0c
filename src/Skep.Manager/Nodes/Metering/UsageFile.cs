using System.IO.Compression;
using Microsoft.Extensions.Logging;
using Skep.Linux;
using Skep.Manager.Loops;

namespace Skep.Manager.Metering;

/// <summary>Keeps a manager's <see cref="SharedHistory"/> across its restarts.</summary>
internal sealed partial class UsageFile : ManagerLoop
{
    // It changes with the shapes of the rings.
    private const string Format = "skep usage 1";

    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(10);

    private readonly string _path;
    private readonly SharedHistory _history;
    private long _savedTime;

    /// <summary>Reads the file into the history, if there is one.</summary>
    public UsageFile(string path, SharedHistory history, TimeProvider time, ILogger logger)
        : base(time, logger)
    {
        (_path, _history) = (path, history);
        try
        {
            if (File.Exists(path))
            {
                Load();
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or InvalidDataException or FormatException)
        {
            LogNotRead(logger, path, e.Message);
        }
    }

    protected override async Task RunAsync(CancellationToken ct)
    {
        while (true)
        {
            await Task.Delay(Interval, Time, ct);
            Save();
        }
    }

    protected override void OnStopped() => Save();

    private void Load()
    {
        // The checksum is at the end, and must be verified before anything is used.
        using (Stream whole = Open())
        {
            whole.CopyTo(Stream.Null);
        }
        using var reader = new BinaryReader(new BufferedStream(Open()));
        if (reader.ReadString() != Format)
        {
            throw new InvalidDataException("it has the format of another release");
        }
        _history.Read(reader);

        GZipStream Open() => new(File.OpenRead(_path), CompressionMode.Decompress);
    }

    private void Save()
    {
        long latest = _history.Latest.Time;
        if (latest == _savedTime)
        {
            return;
        }
        try
        {
            WholeFile.Write(_path, file =>
            {
                using var writer = new BinaryWriter(new GZipStream(file, CompressionLevel.Fastest, leaveOpen: true));
                writer.Write(Format);
                _history.Write(writer);
            });
            _savedTime = latest;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            LogNotWritten(Logger, _path, e.Message);
        }
    }

    [LoggerMessage(
        EventId = 1410, Level = LogLevel.Warning, Message = "Cannot read the history of usage in {Path}; it starts again: {Reason}")]
    private static partial void LogNotRead(ILogger logger, string path, string reason);

    [LoggerMessage(EventId = 1411, Level = LogLevel.Warning, Message = "Cannot save the history of usage in {Path}: {Reason}")]
    private static partial void LogNotWritten(ILogger logger, string path, string reason);
}
