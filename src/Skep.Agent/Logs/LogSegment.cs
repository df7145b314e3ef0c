using System.Globalization;
using Microsoft.Win32.SafeHandles;

namespace Skep.Agent.Logs;

/// <summary>The task that a log is from.</summary>
internal sealed record LogSource(string ServiceId, string TaskId, ulong Slot)
{
    /// <summary>Whether the IDs, which come from a manager, can be parts of a path.</summary>
    public bool IsValid => IsId(ServiceId) && IsId(TaskId);

    private static bool IsId(string id) => id.Length is > 0 and <= 64 && id.All(char.IsAsciiLetterOrDigit);
}

/// <summary>A file with lines of one task, at SERVICE/TASK.SLOT.NUMBER.log. The numbers rise across the node.</summary>
internal sealed class LogSegment(string root, LogSource source, long number)
{
    /// <summary>More than any segment has.</summary>
    private const int MaxBytes = 16 << 20;

    private const int BlockBytes = 4_096;

    private long _sizeBytes;
    private long _writtenTicks;

    public LogSource Source => source;

    public long Number => number;

    public string Path =>
        System.IO.Path.Combine(root, source.ServiceId, FormattableString.Invariant($"{source.TaskId}.{source.Slot}.{number}.log"));

    /// <summary>The size of its complete lines.</summary>
    public long SizeBytes => Volatile.Read(ref _sizeBytes);

    /// <summary>About what it takes of the disk.</summary>
    public long DiskBytes => (SizeBytes + BlockBytes - 1) / BlockBytes * BlockBytes;

    /// <summary>No line is newer.</summary>
    public DateTimeOffset WrittenAt => new(Volatile.Read(ref _writtenTicks), TimeSpan.Zero);

    /// <summary>When this run of the daemon has created it; the default for an older one.</summary>
    public DateTimeOffset CreatedAt { get; init; }

    /// <summary>Null for a file with another name.</summary>
    public static LogSegment? Of(string root, FileInfo file)
    {
        if (file.Name.Split('.') is not [var task, var slotText, var numberText, "log"]
            || !ulong.TryParse(slotText, NumberStyles.None, CultureInfo.InvariantCulture, out ulong slot)
            || !long.TryParse(numberText, NumberStyles.None, CultureInfo.InvariantCulture, out long number))
        {
            return null;
        }
        var segment = new LogSegment(root, new(file.Directory!.Name, task, slot), number);
        segment.NoteWrite(file.Length, file.LastWriteTimeUtc);
        return segment;
    }

    public void NoteWrite(long sizeBytes, DateTimeOffset now)
    {
        Volatile.Write(ref _writtenTicks, now.UtcTicks);
        Volatile.Write(ref _sizeBytes, sizeBytes);
    }

    /// <summary>Reads it into a buffer, which is replaced if it is too small. A segment that has been deleted has no lines.</summary>
    public LogRecords Read(ref byte[] buffer)
    {
        int size = (int)Math.Min(SizeBytes, MaxBytes);
        buffer = buffer.Length >= size ? buffer : GC.AllocateUninitializedArray<byte>(size + (size / 4));
        try
        {
            using SafeFileHandle file = File.OpenHandle(Path, share: FileShare.ReadWrite | FileShare.Delete);
            return new(buffer.AsMemory(0, RandomAccess.Read(file, buffer.AsSpan(0, size), fileOffset: 0)));
        }
        catch (IOException e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            return default;
        }
    }
}
