using System.CommandLine;
using System.Security.Cryptography;
using System.Text;
using Skep.Coordination.Client;
using Swarmctl.Connection;
using Swarmctl.Flags;

namespace Swarmctl.Coordination;

/// <summary>The flags for the servers to connect to, the credentials, and TLS.</summary>
internal static class ServerFlags
{
    public const string Default = "127.0.0.1:2181";

    public static readonly Option<string> Server = new("--server")
    {
        Description = $"Servers, host:port[,host:port][/chroot] (default: $SWARM_COORDINATION, discovered from the cluster, or {Default})",
        DefaultValueFactory = static flag => GlobalFlags.ServersIn("SWARM_COORDINATION", flag)!,
        HelpName = "string",
    };

    private static readonly Option<string[]> Auth = CommonFlags.List(
        "--auth", "Credentials, scheme:credentials (e.g. digest:user:password)");
    private static readonly Option<string> AuthFile = CommonFlags.Text(
        "--auth-file", "File with one scheme:credentials per line");

    public static Symbol[] All => [Server, Auth, AuthFile, .. TlsFlags.All];

    /// <summary>What the flags say; <see cref="CoordinationRun.OptionsAsync"/> adds the cluster's server.</summary>
    /// <exception cref="UserException">A flag has a wrong value, or its file cannot be read.</exception>
    public static CoordinationClientOptions Read(ParseResult flags)
    {
        try
        {
            return CoordinationClientOptions.Parse(flags.GetValue(Server) ?? Default) with
            {
                Auth = [.. (flags.GetValue(Auth) ?? []).Concat(AuthLines(flags.GetValue(AuthFile))).Select(ReadAuth)],
                Tls = TlsFlags.Read(flags),

                // A command is short, so its session may expire soon after it.
                SessionTimeoutMs = 10_000,
                ConnectTimeout = TimeSpan.FromSeconds(5),
            };
        }
        catch (FormatException e)
        {
            throw new UserException($"--server (or $SWARM_COORDINATION): {e.Message}");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or CryptographicException)
        {
            throw new UserException(e.Message);
        }
    }

    private static string[] AuthLines(string? path) =>
        path is null ? [] : [.. File.ReadLines(path).Select(static l => l.Trim()).Where(static l => l.Length > 0)];

    private static AuthInfo ReadAuth(string text)
    {
        string[] parts = text.Split(':', 2);

        // The text may contain a password, so the message does not show it.
        return parts is [{ Length: > 0 }, _]
            ? new AuthInfo(parts[0], Encoding.UTF8.GetBytes(parts[1]))
            : throw new UserException("invalid argument for --auth: expected scheme:credentials, for example digest:user:password");
    }
}
