namespace Swarmctl.Sketches.Reading;

/// <summary>Processes the lines, or other records, for one worker. Not shared between workers.</summary>
internal abstract class BufferConsumer
{
    /// <summary>How many lines it has processed.</summary>
    public long Lines { get; protected set; }

    /// <summary>How many of them had no key: the field was missing, or the key was too long.</summary>
    public long Without { get; protected set; }

    /// <summary>Why the first of those had no key; null if there was none, or if it was blank.</summary>
    public abstract string? Cause { get; }

    /// <summary>The length of the complete lines at the beginning of the buffer. Any thread may call this.</summary>
    public abstract int CompleteLength(ReadOnlySpan<byte> buffer);

    /// <summary>Processes all complete lines and returns their length; the rest is the beginning of another line.</summary>
    public abstract int TakeLines(ReadOnlySpan<byte> buffer);

    /// <summary>Processes the last line if it does not end with a newline.</summary>
    public abstract void TakeLine(ReadOnlySpan<byte> line);
}

/// <summary>Finds the key in a line.</summary>
internal interface IField
{
    bool TryRead(ReadOnlySpan<byte> line, out ReadOnlySpan<byte> key);

    /// <summary>Says why a line has no key.</summary>
    string Missing(ReadOnlySpan<byte> line);
}

/// <summary>Splits text into records if newlines are not enough for it.</summary>
internal interface IRecords
{
    /// <summary>Finds the first record.</summary>
    /// <returns>The length of the record with its separator; 0 if the buffer does not contain its end.</returns>
    int Next(ReadOnlySpan<byte> buffer, out ReadOnlySpan<byte> record);

    /// <summary>The length of the complete records at the beginning of the buffer.</summary>
    int CompleteLength(ReadOnlySpan<byte> buffer);

    /// <summary>The last record of the text, if the rest is a complete one; otherwise nothing.</summary>
    ReadOnlySpan<byte> Last(ReadOnlySpan<byte> rest);
}

/// <summary>Receives keys; returns false if it cannot use one.</summary>
internal interface IKeySink
{
    bool TryTake(ReadOnlySpan<byte> key);
}
