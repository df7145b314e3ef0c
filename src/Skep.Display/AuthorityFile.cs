using System.Buffers.Binary;
using System.Globalization;
using System.Text;

namespace Skep.Display;

/// <summary>The file in which X clients find the cookies of displays, usually <c>~/.Xauthority</c> (source: libXau).</summary>
public static class AuthorityFile
{
    private const ushort LocalFamily = 256;
    private const ushort AnyFamily = 65535;

    /// <summary>The file for a program that may use one cookie on every display.</summary>
    public static byte[] ForAnyDisplay(ReadOnlySpan<byte> cookie)
    {
        using var file = new MemoryStream();
        Write16(file, AnyFamily);
        WriteText(file, []);
        WriteText(file, []);
        WriteText(file, Encoding.ASCII.GetBytes(ClientHello.CookieName));
        WriteText(file, cookie);
        return file.ToArray();
    }

    /// <summary>
    /// The cookie of a display. An entry for this host is preferred. Any other entry with the display's number is accepted, too: after the
    /// host was renamed, that is the right one.
    /// </summary>
    /// <param name="host">This machine's name.</param>
    /// <param name="display">The display's number.</param>
    /// <returns>Null if the file has none; an incomplete entry ends the search.</returns>
    public static byte[]? CookieFor(ReadOnlySpan<byte> file, string host, int display)
    {
        byte[]? found = null;
        int best = 0;
        string number = display.ToString(CultureInfo.InvariantCulture);
        while (file.Length > 2)
        {
            ushort family = BinaryPrimitives.ReadUInt16BigEndian(file);
            file = file[2..];
            if (!TryTake(ref file, out ReadOnlySpan<byte> address) || !TryTake(ref file, out ReadOnlySpan<byte> entryNumber)
                || !TryTake(ref file, out ReadOnlySpan<byte> name) || !TryTake(ref file, out ReadOnlySpan<byte> data))
            {
                break;
            }
            bool fits = Encoding.Latin1.GetString(name) == ClientHello.CookieName
                && (entryNumber.IsEmpty || Encoding.Latin1.GetString(entryNumber) == number);
            int rank = !fits ? 0 : family == LocalFamily && Encoding.UTF8.GetString(address) == host ? 3 : family == AnyFamily ? 2 : 1;
            if (rank > best)
            {
                (best, found) = (rank, data.ToArray());
            }
        }
        return found;
    }

    private static bool TryTake(ref ReadOnlySpan<byte> file, out ReadOnlySpan<byte> text)
    {
        text = default;
        if (file.Length < 2 || BinaryPrimitives.ReadUInt16BigEndian(file) is var length && file.Length < 2 + length)
        {
            return false;
        }
        text = file.Slice(2, length);
        file = file[(2 + length)..];
        return true;
    }

    private static void Write16(MemoryStream file, int value)
    {
        file.WriteByte((byte)(value >> 8));
        file.WriteByte((byte)value);
    }

    private static void WriteText(MemoryStream file, ReadOnlySpan<byte> text)
    {
        Write16(file, text.Length);
        file.Write(text);
    }
}
