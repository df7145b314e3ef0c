namespace Skep.Specs.Routes;

/// <summary>The users of basic authentication, as <c>htpasswd</c> writes them. Messages never show a hash.</summary>
internal static class BasicAuthUsers
{
    public const int MaxUsers = 256;

    private const int MaxNameLength = 255;

    /// <exception cref="TraefikLabelException">An entry is invalid.</exception>
    public static string[] Of(TraefikOption option)
    {
        string[] users = option.AsList();
        if (users.Length > MaxUsers)
        {
            throw option.Error($"expected at most {MaxUsers} users");
        }
        int invalid = Array.FindIndex(users, static user => user.Split(':') is not [var name, var hash] || !IsName(name) || !IsHash(hash));
        return invalid < 0 ? users : throw option.Error(
            $"entry {invalid + 1} is not NAME:HASH with an apr1 or SHA1 hash, or bcrypt with a cost of 4 to 14, "
            + "as `htpasswd -nB NAME` prints it; write each $ as $$ in a stack file, and only there");
    }

    // The name may become the value of a header.
    private static bool IsName(string name) => name.Length is > 0 and <= MaxNameLength && name.All(static c => c is >= ' ' and <= '~');

    private static bool IsHash(string hash) => hash.Split('$') switch
    {
        ["", "apr1", { Length: > 0 and <= 8 } salt, { Length: 22 } digest] =>
            salt.All(static c => c is > ' ' and <= '~') && IsCrypt(digest),
        ["", "2a" or "2b" or "2y", ['0', >= '4' and <= '9'] or ['1', >= '0' and <= '4'], { Length: 53 } digest] => IsCrypt(digest),
        [{ Length: 33 }] => hash.StartsWith("{SHA}", StringComparison.Ordinal)
            && Convert.TryFromBase64String(hash[5..], new byte[20], out int length) && length == 20,
        _ => false,
    };

    private static bool IsCrypt(string text) => text.All(static c => char.IsAsciiLetterOrDigit(c) || c is '.' or '/');
}
