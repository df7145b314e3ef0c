using System.Text;

namespace Swarmctl.Flags;

/// <summary>Reads a password from a file, ignoring a trailing newline.</summary>
internal static class PasswordFile
{
    private const int MaxBytes = 64 * 1024;

    /// <param name="path">The file; "-" for standard input.</param>
    /// <param name="flag">The flag that names it, for messages.</param>
    /// <exception cref="UserException">It cannot be read, or has more than one line.</exception>
    public static string Read(string path, string flag)
    {
        try
        {
            using Stream file = path == "-" ? Console.OpenStandardInput() : File.OpenRead(path);
            using var reader = new StreamReader(file, Encoding.UTF8);
            char[] all = new char[MaxBytes];
            string text = new(all, 0, reader.ReadBlock(all, 0, all.Length));
            string password = text.TrimEnd('\r', '\n');
            return password.Length > 0 && !password.Contains('\n', StringComparison.Ordinal) ? password
                : throw new UserException($"{flag} {path}: expected one line with the password");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new UserException($"{flag} {path}: {e.Message}");
        }
    }
}
