using System.Buffers;
using System.Text;
using System.Text.RegularExpressions;
using Docker.Swarmkit.V1;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Skep.Specs.Patterns;
using Skep.V1;

namespace Skep.Specs;

/// <summary>Decides which lines of a log a query selects. Times are nanoseconds since 1970. Pure and thread-safe.</summary>
public sealed class LogFilter
{
    public const int MaxPatternChars = 1_000;

    private const int MaxStackChars = 1_024;
    private const long NanosPerSecond = 1_000_000_000;

    private readonly LinePattern? _pattern;

    /// <exception cref="FormatException">The pattern is invalid.</exception>
    public LogFilter(LogQuery query)
    {
        Since = query.Since is { } since ? NanosOf(since) : long.MinValue;
        Until = query.Until is { } until ? NanosOf(until) : long.MaxValue;
        _pattern = query.Pattern.Length switch
        {
            0 => null,
            <= MaxPatternChars => new(query.Pattern, query.IgnoreCase),
            var length => throw new FormatException($"the pattern has {length} characters, and the limit is {MaxPatternChars}"),
        };
    }

    public long Since { get; }

    public long Until { get; }

    public bool HasPattern => _pattern is not null;

    /// <summary>A time outside the years 1678 to 2261 becomes the nearest inside.</summary>
    public static long NanosOf(Timestamp time)
    {
        const long MaxSeconds = (long.MaxValue / NanosPerSecond) - 3;
        return (Math.Clamp(time.Seconds, -MaxSeconds, MaxSeconds) * NanosPerSecond) + time.Nanos;
    }

    public static Timestamp TimeOf(long nanos) => new() { Seconds = nanos / NanosPerSecond, Nanos = (int)(nanos % NanosPerSecond) };

    /// <summary>As much of a query as a subscription can express. There, a tail of 0 means all lines, and -n the last n-1.</summary>
    public static LogSubscriptionOptions OptionsOf(LogQuery query, bool follows = false) =>
        new() { Follow = follows, Since = query.Since, Tail = query.HasTail ? -(long)query.Tail - 1 : 0 };

    /// <summary>A line as it is sent. A match needs an end, or a client would join it to the next.</summary>
    public ByteString Copy(ReadOnlySpan<byte> line) =>
        HasPattern && !line.EndsWith((byte)'\n') ? ByteString.CopyFrom([.. line, (byte)'\n']) : ByteString.CopyFrom(line);

    /// <summary>Whether a line with this time and text is selected.</summary>
    public bool Selects(Timestamp? time, ReadOnlySpan<byte> line) => (time is null || IsInRange(NanosOf(time))) && Matches(line);

    public bool IsInRange(long time) => time >= Since && time < Until;

    /// <summary>Whether the pattern occurs in a line. The line's end is no part of it.</summary>
    /// <exception cref="RegexMatchTimeoutException">The pattern is too expensive.</exception>
    public bool Matches(ReadOnlySpan<byte> line)
    {
        if (_pattern is null)
        {
            return true;
        }
        line = line.TrimEnd((byte)'\n').TrimEnd((byte)'\r');
        char[]? rented = line.Length > MaxStackChars ? ArrayPool<char>.Shared.Rent(line.Length) : null;
        try
        {
            Span<char> text = rented ?? stackalloc char[line.Length];
            return _pattern.IsMatch(text[..Encoding.UTF8.GetChars(line, text)]);
        }
        finally
        {
            if (rented is not null)
            {
                ArrayPool<char>.Shared.Return(rented);
            }
        }
    }
}
