using System.Security.Cryptography;
using System.Text;

namespace Skep.Display;

/// <summary>
/// The first message of an X client: its byte order, the protocol's version and its cookie (source: X Window System Protocol, section 8).
/// </summary>
/// <param name="IsBigEndian">Whether the client sends the most significant byte first.</param>
/// <param name="AuthName">The authorization protocol's name; empty for none.</param>
/// <param name="AuthData">The authorization data.</param>
public sealed record ClientHello(bool IsBigEndian, string AuthName, ReadOnlyMemory<byte> AuthData)
{
    /// <summary>The number of bytes from which the length of the message is known.</summary>
    public const int HeaderBytes = 12;

    /// <summary>The only authorization protocol that Skep uses.</summary>
    public const string CookieName = "MIT-MAGIC-COOKIE-1";

    private const ushort MajorVersion = 11;

    // No known authorization data is longer than a few hundred bytes.
    private const int MaxAuthBytes = 4096;

    /// <summary>The length of the whole message.</summary>
    /// <param name="header">The first <see cref="HeaderBytes"/> bytes.</param>
    /// <exception cref="DisplayException">This is not the beginning of an X11 connection.</exception>
    public static int LengthOf(ReadOnlySpan<byte> header)
    {
        if (header[0] is not ((byte)'l' or (byte)'B'))
        {
            throw new DisplayException("a program connected to the display but is not an X11 client");
        }
        var order = new ByteOrder(header[0] == (byte)'B');
        (int name, int data) = (order.Read16(header[6..]), order.Read16(header[8..]));
        return order.Read16(header[2..]) == MajorVersion && name <= MaxAuthBytes && data <= MaxAuthBytes
            ? HeaderBytes + Padded(name) + Padded(data)
            : throw new DisplayException("a program connected to the display with an X protocol version other than 11");
    }

    /// <summary>Reads a message of the length that <see cref="LengthOf"/> gives.</summary>
    public static ClientHello Parse(ReadOnlySpan<byte> message)
    {
        var order = new ByteOrder(message[0] == (byte)'B');
        (int name, int data) = (order.Read16(message[6..]), order.Read16(message[8..]));
        return new ClientHello(
            order.IsBigEndian,
            Encoding.Latin1.GetString(message.Slice(HeaderBytes, name)),
            message.Slice(HeaderBytes + Padded(name), data).ToArray());
    }

    /// <summary>The message as it is sent.</summary>
    public byte[] ToBytes()
    {
        var order = new ByteOrder(IsBigEndian);
        byte[] message = new byte[HeaderBytes + Padded(AuthName.Length) + Padded(AuthData.Length)];
        message[0] = (byte)(IsBigEndian ? 'B' : 'l');
        order.Write16(message.AsSpan(2), MajorVersion);
        order.Write16(message.AsSpan(6), (ushort)AuthName.Length);
        order.Write16(message.AsSpan(8), (ushort)AuthData.Length);
        Encoding.Latin1.GetBytes(AuthName, message.AsSpan(HeaderBytes));
        AuthData.Span.CopyTo(message.AsSpan(HeaderBytes + Padded(AuthName.Length)));
        return message;
    }

    /// <summary>Whether the client presents this cookie. The comparison takes the same time wherever the two differ.</summary>
    public bool Shows(ReadOnlySpan<byte> cookie) =>
        AuthName == CookieName && CryptographicOperations.FixedTimeEquals(AuthData.Span, cookie);

    /// <summary>The reply that refuses the connection, so that the program can show the reason.</summary>
    public byte[] Refusal(string reason)
    {
        byte[] text = Encoding.Latin1.GetBytes(reason.Length <= byte.MaxValue ? reason : reason[..byte.MaxValue]);
        byte[] reply = new byte[8 + Padded(text.Length)];
        var order = new ByteOrder(IsBigEndian);
        reply[1] = (byte)text.Length;
        order.Write16(reply.AsSpan(2), MajorVersion);
        order.Write16(reply.AsSpan(6), (ushort)(Padded(text.Length) / 4));
        text.CopyTo(reply, 8);
        return reply;
    }

    private static int Padded(int length) => (length + 3) & ~3;
}
