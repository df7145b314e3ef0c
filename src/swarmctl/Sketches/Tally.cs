using System.Text.Json;
using Swarmctl.Sketches.Reading;

namespace Swarmctl.Sketches;

/// <summary>Statistics about the records that a result is based on.</summary>
internal interface ITally
{
    /// <summary>Writes it as fields of the JSON object that is open.</summary>
    void Write(Utf8JsonWriter writer);

    void Write(TextWriter output);
}

/// <summary>How many lines were read, and how many of them had no key.</summary>
internal sealed class Tally : ITally
{
    private string? _cause;

    public long Lines { get; private set; }

    /// <summary>Lines without the field, or with a key that is too long.</summary>
    public long Without { get; private set; }

    public void Add(IReadOnlyList<BufferConsumer> consumers)
    {
        Lines += consumers.Sum(static c => c.Lines);
        Without += consumers.Sum(static c => c.Without);
        _cause ??= consumers.Select(static c => c.Cause).FirstOrDefault(static c => c is not null);
    }

    /// <summary>Returns this object if at least one line had a key, or if there were no lines.</summary>
    /// <exception cref="UserException">No line had a key; a result of 0 would be misleading.</exception>
    public Tally Checked() =>
        Without < Lines || _cause is null ? this : throw new UserException($"none of {Lines:N0} lines or records has a key: {_cause}");

    public void Write(Utf8JsonWriter writer)
    {
        writer.WriteNumber("lines", Lines);
        writer.WriteNumber("lines_without_key", Without);
    }

    public void Write(TextWriter output)
    {
        if (Without > 0)
        {
            output.WriteLine($"{Without:N0} of {Lines:N0} lines had no such field, or a key that is too long, and were skipped.");
        }
    }
}
