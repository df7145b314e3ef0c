using System.Text;

namespace Skep.Display;

/// <summary>An X server's reply to <see cref="ClientHello"/>: it refuses the client, or gives it a range of resource ids.</summary>
/// <param name="Refusal">Why the server refuses; null if it does not.</param>
/// <param name="IdBase">The ids of the client's resources begin with these bits.</param>
/// <param name="IdMask">The bits of an id that the client chooses.</param>
public sealed record ServerHello(string? Refusal, uint IdBase, uint IdMask, IReadOnlyList<DisplayScreen> Screens)
{
    /// <summary>The number of bytes from which the length of the message is known.</summary>
    public const int HeaderBytes = 8;

    private const byte Accepted = 1;
    private const int FixedBytes = 40;
    private const int ScreenBytes = 40;
    private const int DepthBytes = 8;
    private const int VisualBytes = 24;

    /// <summary>The length of the whole message.</summary>
    /// <param name="header">The first <see cref="HeaderBytes"/> bytes.</param>
    /// <param name="isBigEndian">The client's byte order.</param>
    public static int LengthOf(ReadOnlySpan<byte> header, bool isBigEndian) =>
        HeaderBytes + (new ByteOrder(isBigEndian).Read16(header[6..]) * 4);

    /// <summary>Reads a message of the length that <see cref="LengthOf"/> gives.</summary>
    /// <exception cref="DisplayException">The message is incomplete.</exception>
    public static ServerHello Parse(ReadOnlySpan<byte> message, bool isBigEndian)
    {
        try
        {
            return message[0] == Accepted
                ? Read(message, new ByteOrder(isBigEndian))
                : new ServerHello(ReasonIn(message), 0, 0, []);
        }
        catch (ArgumentOutOfRangeException)
        {
            throw new DisplayException("the X server's connection setup reply is incomplete");
        }
        catch (IndexOutOfRangeException)
        {
            throw new DisplayException("the X server's connection setup reply is incomplete");
        }
    }

    private static ServerHello Read(ReadOnlySpan<byte> message, ByteOrder order)
    {
        int vendor = order.Read16(message[24..]);
        (int screens, int formats) = (message[28], message[29]);
        ReadOnlySpan<byte> rest = message[(FixedBytes + ((vendor + 3) & ~3) + (formats * 8))..];
        var found = new DisplayScreen[screens];
        for (int i = 0; i < screens; i++)
        {
            found[i] = new DisplayScreen(order.Read32(rest), order.Read16(rest[20..]), order.Read16(rest[22..]), rest[38]);
            int depths = rest[39];
            rest = rest[ScreenBytes..];
            for (int depth = 0; depth < depths; depth++)
            {
                rest = rest[(DepthBytes + (order.Read16(rest[2..]) * VisualBytes))..];
            }
        }
        return new ServerHello(null, order.Read32(message[12..]), order.Read32(message[16..]), found);
    }

    // A failure states the length of its text; a request for further authentication (2) fills the whole message with text.
    private static string ReasonIn(ReadOnlySpan<byte> message)
    {
        ReadOnlySpan<byte> text = message[HeaderBytes..];
        return Encoding.Latin1.GetString(message[0] == 0 ? text[..Math.Min(message[1], text.Length)] : text).TrimEnd('\0', '\n', ' ');
    }
}

/// <summary>A screen of an X server.</summary>
/// <param name="Root">The window that fills it.</param>
/// <param name="Width">Its width in pixels.</param>
/// <param name="Height">Its height in pixels.</param>
/// <param name="Depth">The number of bits of a pixel.</param>
public sealed record DisplayScreen(uint Root, int Width, int Height, int Depth);
