namespace Skep.Node.Services.Coordination;

/// <summary>The file of SASL users: one <c>name:password</c> per line. Empty lines and lines that start with # are ignored.</summary>
internal static class SaslUsersFile
{
    private const string Flag = "--coordination-sasl-users";
    private const UnixFileMode Others = UnixFileMode.OtherRead | UnixFileMode.OtherWrite | UnixFileMode.GroupRead | UnixFileMode.GroupWrite;

    /// <summary>Reads the file.</summary>
    /// <exception cref="NodeStartException">
    /// It is unreadable, accessible to others, or has an invalid line. The message never contains a password.
    /// </exception>
    public static IReadOnlyDictionary<string, string> Read(string file)
    {
        string[] lines;
        try
        {
            if ((File.GetUnixFileMode(file) & Others) != 0)
            {
                throw new NodeStartException($"{Flag} {file}: other users can access this password file; run chmod 600 {file}");
            }
            lines = File.ReadAllLines(file);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new NodeStartException($"{Flag} {file}: {e.Message}", e);
        }
        var users = new Dictionary<string, string>(StringComparer.Ordinal);
        for (int i = 0; i < lines.Length; i++)
        {
            if (lines[i].Length == 0 || lines[i][0] == '#')
            {
                continue;
            }
            string[] parts = lines[i].Split(':', 2);
            if (parts is not [{ Length: > 0 } name, { Length: > 0 } password] || !users.TryAdd(name, password))
            {
                string what = parts is [{ Length: > 0 } known, { Length: > 0 }] ? $"duplicate user {known}" : "expected name:password";
                throw new NodeStartException($"{Flag} {file}, line {i + 1}: {what}");
            }
        }
        return users.Count > 0
            ? users
            : throw new NodeStartException($"{Flag} {file}: the file contains no users; expected one name:password per line");
    }
}
