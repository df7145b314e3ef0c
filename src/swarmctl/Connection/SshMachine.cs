using System.Globalization;

namespace Swarmctl.Connection;

/// <summary>A machine that <c>ssh</c> is to reach.</summary>
/// <param name="Host">Its name or address.</param>
/// <param name="User">The remote user; empty to use the ssh configuration.</param>
/// <param name="Port">The port; 0 to use the ssh configuration.</param>
internal sealed record SshMachine(string Host, string User, int Port)
{
    /// <summary>The destination arguments of <c>ssh</c>. Nothing after the dashes is parsed as a flag.</summary>
    public IReadOnlyList<string> Arguments =>
    [
        .. Port > 0 ? (string[])["-p", Port.ToString(CultureInfo.InvariantCulture)] : [],
        .. User.Length > 0 ? (string[])["-l", User] : [],
        "--",
        Host,
    ];

    /// <summary>The same as users type it, for <c>ssh</c> and <c>ssh-copy-id</c>.</summary>
    public override string ToString() =>
        (Port > 0 ? $"-p {Port.ToString(CultureInfo.InvariantCulture)} " : "") + (User.Length > 0 ? $"{User}@{Host}" : Host);

    /// <summary>Parses <c>ssh://[user@]host[:port][/path]</c>; null where the text is something else.</summary>
    public static (SshMachine Machine, string Path)? Parse(string address) =>
        SshConnection.IsFor(address) && Uri.TryCreate(address, UriKind.Absolute, out Uri? uri) && uri.Host.Length > 0
            && !uri.Host.StartsWith('-') && !uri.UserInfo.StartsWith('-') && uri.Query.Length == 0 && uri.Fragment.Length == 0
            ? (new(uri.Host.Trim('[', ']'), Uri.UnescapeDataString(uri.UserInfo), Math.Max(uri.Port, 0)),
                Uri.UnescapeDataString(uri.AbsolutePath))
            : null;
}
