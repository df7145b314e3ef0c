using System.CommandLine;
using System.Net;
using System.Net.Security;
using System.Security.Cryptography;
using Skep.Kafka;
using Skep.Kafka.Client;
using Swarmctl.Connection;
using Swarmctl.Flags;

namespace Swarmctl.Streams;

/// <summary>One invocation of a <c>streams</c> command, with a Kafka client configured from its flags.</summary>
internal sealed class StreamsRun(ParseResult flags) : CommandRun(flags, (CommandEnvironment)flags.InvocationConfiguration), IDisposable
{
    /// <summary>The request timeout for commands that must also work while nodes are frozen.</summary>
    public static readonly TimeSpan DiagnosisTimeout = TimeSpan.FromSeconds(3);

    private const string Default = "127.0.0.1:9092";

    private static readonly Option<string> Server = new("--server")
    {
        Description = $"Bootstrap servers, host:port[,host:port] (default: $SWARM_STREAMS, discovered from the cluster, or {Default})",
        DefaultValueFactory = static flag => GlobalFlags.ServersIn("SWARM_STREAMS", flag)!,
        HelpName = "string",
    };

    private static readonly Option<string> User = new("--user")
    {
        Description = "User to log in as (default: $SWARM_STREAMS_USER, or anonymous)",
        DefaultValueFactory = static _ => Environment.GetEnvironmentVariable("SWARM_STREAMS_USER")!,
        HelpName = "string",
    };

    private static readonly Option<string> Password = new("--password-file")
    {
        Description = "File with the user's password (default: $SWARM_STREAMS_PASSWORD_FILE, or prompt for it)",
        DefaultValueFactory = static _ => Environment.GetEnvironmentVariable("SWARM_STREAMS_PASSWORD_FILE")!,
        HelpName = "string",
    };

    private FoundServers? _found;
    private SaslLogin? _login;

    /// <summary>The flags that specify which brokers to connect to, and how.</summary>
    public static Symbol[] Connection => [Server, User, Password, .. TlsFlags.All];

    public KafkaClient Kafka => field ??= new KafkaClient(ConfigureAsync, Around.Time);

    /// <summary>The bootstrap servers. Discovered ones are known only after the first request.</summary>
    public string Servers => Flags.GetValue(Server) ?? string.Join(',', _found?.Addresses ?? [Default]);

    /// <summary>Whether <c>--server</c> is on the command line.</summary>
    public bool HasServerFlag => Flags.GetResult(Server) is { Implicit: false };

    /// <summary>Creates a command that reports all its failures as <see cref="UserException"/>.</summary>
    public static Command Command(string name, string description, Func<StreamsRun, CancellationToken, Task> run, params Symbol[] parts)
    {
        Command command = CommandFactory.Make(name, description, static (_, _) => Task.CompletedTask, [.. parts, .. Connection]);
        command.SetAction((parsed, ct) => RunAsync(parsed, run, ct));
        return command;
    }

    public static async Task RunAsync(ParseResult flags, Func<StreamsRun, CancellationToken, Task> run, CancellationToken ct)
    {
        using var streams = new StreamsRun(flags);
        try
        {
            await run(streams, ct);
        }
        catch (Exception e) when (e is IOException or KafkaException or KafkaFormatException or InvalidDataException)
        {
            throw new UserException(e.Message);
        }
    }

    /// <summary>The credentials; null for anonymous access.</summary>
    /// <exception cref="UserException">The password is missing.</exception>
    public SaslLogin? Login()
    {
        if (_login is not null || Flags.GetValue(User) is not { Length: > 0 } user)
        {
            return _login;
        }
        string? password = Flags.GetValue(Password) is { Length: > 0 } file ? PasswordFile.Read(file, Password.Name)
            : TerminalSecret.Ask($"Password for {user}: ");
        return _login = new SaslLogin(user, password ?? throw new UserException($"--user {user} needs --password-file"));
    }

    public void Dispose() => Kafka.Dispose();

    private async Task<KafkaClientOptions> ConfigureAsync(CancellationToken ct)
    {
        _found = Flags.GetValue(Server) is null ? await ServerDiscovery.FindBrokersAsync(Flags, Default, ct) : null;
        string[] servers = Servers.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        var options = new KafkaClientOptions("swarmctl", [.. servers.Select(ParseServer)])
        {
            Tls = Tls,
            Login = Login(),
            DescribeUnreachable = reason => $"no broker is reachable at {Servers}{_found?.Origin}: {reason}. Does swarmd run one there "
                + "(`swarmd --streams 9092`)? Specify another with --server or $SWARM_STREAMS",
        };
        return _found?.Via is { } via
            ? options with { Tunnel = (host, port) => SshConnection.Forward(via, host, port), ConnectTimeout = SshConnection.LoginTimeout }
            : options;
    }

    private static DnsEndPoint ParseServer(string server) =>
        server.LastIndexOf(':') is > 0 and var colon && server[..colon].Trim('[', ']') is { Length: > 0 } host
            && ushort.TryParse(server.AsSpan(colon + 1), out ushort port)
            ? new DnsEndPoint(host, port)
            : throw new UserException($"--server (or $SWARM_STREAMS) {server}: expected host:port, for example {Default}");

    private SslClientAuthenticationOptions? Tls()
    {
        try
        {
            return TlsFlags.Read(Flags);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or CryptographicException)
        {
            throw new UserException(e.Message);
        }
    }
}
