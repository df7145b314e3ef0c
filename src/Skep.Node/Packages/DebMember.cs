using System.Globalization;
using System.Text;

namespace Skep.Node.Packages;

/// <summary>A file in a .deb, which is an ar archive (deb(5)).</summary>
/// <param name="Name">Its name, such as <c>data.tar.gz</c>.</param>
/// <param name="Position">The offset of its content.</param>
internal sealed record DebMember(string Name, long Position)
{
    private const int HeaderBytes = 60;

    private static ReadOnlySpan<byte> Start => "!<arch>\n"u8;

    /// <summary>Whether a file has the signature of a .deb. Rewinds the stream.</summary>
    public static bool AreIn(FileStream file)
    {
        Span<byte> start = stackalloc byte[Start.Length];
        file.Position = 0;
        bool isDeb = file.ReadAtLeast(start, start.Length, throwOnEndOfStream: false) == start.Length && start.SequenceEqual(Start);
        file.Position = 0;
        return isDeb;
    }

    /// <summary>Lists the members of a .deb.</summary>
    /// <exception cref="InvalidDataException">The file is corrupt or truncated.</exception>
    public static IReadOnlyList<DebMember> All(FileStream file)
    {
        // Each member has a header with its name first, and its length in decimal from byte 48 to 58. It starts at an even offset.
        var members = new List<DebMember>();
        Span<byte> header = stackalloc byte[HeaderBytes];
        for (long at = Start.Length; at < file.Length; at += at % 2)
        {
            file.Position = at;
            if (file.ReadAtLeast(header, header.Length, throwOnEndOfStream: false) < header.Length
                || !long.TryParse(
                    Encoding.ASCII.GetString(header[48..58]),
                    NumberStyles.AllowTrailingWhite,
                    CultureInfo.InvariantCulture,
                    out long length)
                || at + header.Length + length > file.Length)
            {
                throw new InvalidDataException("the .deb is corrupt or truncated");
            }

            members.Add(new DebMember(Encoding.ASCII.GetString(header[..16]).TrimEnd(' ', '/'), at + header.Length));
            at += header.Length + length;
        }

        return members;
    }
}
