using System.CommandLine;
using System.Net.Sockets;
using Skep.Coordination.Client;
using Skep.Coordination.Migration;
using Skep.Coordination.Migration.Files;
using Skep.Jute;
using Swarmctl.Connection;

namespace Swarmctl.Coordination;

/// <summary>One run of a <c>coordination</c> command: its arguments and flags, its output, and its connection to the servers.</summary>
internal sealed class CoordinationRun(ParseResult flags) : CommandRun(flags, (CommandEnvironment)flags.InvocationConfiguration)
{
    // A server that has not responded by then may not exist; only then does the command check whether a process listens.
    private static readonly TimeSpan Soon = TimeSpan.FromMilliseconds(300);

    private CoordinationClientOptions? _options;

    /// <summary>Makes a command whose failures are all reported as <see cref="UserException"/>.</summary>
    public static Command Command(
        string name, string description, Func<CoordinationRun, CancellationToken, Task> run, params Symbol[] parts)
    {
        Command command = CommandFactory.Make(name, description, static (_, _) => Task.CompletedTask, [.. parts, .. ServerFlags.All]);
        command.SetAction(async (parsed, ct) =>
        {
            try
            {
                await run(new CoordinationRun(parsed), ct);
                return 0;
            }
            catch (Exception e) when (e is CoordinationException or WatchOverflowException or MigrationException
                or ZooKeeperFormatException or ArgumentException)
            {
                throw new UserException(e.Message);
            }
        });
        return command;
    }

    /// <summary>Checks a path, and removes a trailing slash.</summary>
    /// <exception cref="UserException">The text is not a path.</exception>
    public static string Path(string given)
    {
        if (!given.StartsWith('/'))
        {
            throw new UserException($"invalid path \"{given}\": a path must start with a slash, as in /app/config");
        }
        return given.Length > 1 ? given.TrimEnd('/') is { Length: > 0 } path ? path : "/" : given;
    }

    /// <summary>Opens a session with one of the servers.</summary>
    /// <exception cref="UserException">No server can be reached.</exception>
    public async Task<CoordinationClient> ConnectAsync(CancellationToken ct) => await ConnectAsync(await OptionsAsync(ct), ct);

    /// <summary>How to connect: to the servers that the user names, or else to one of the cluster.</summary>
    /// <exception cref="UserException">A flag is wrong, or no server of the cluster can be reached.</exception>
    public async Task<CoordinationClientOptions> OptionsAsync(CancellationToken ct) =>
        _options ??= Flags.GetValue(ServerFlags.Server) is null
            ? await DiscoverAsync(ServerFlags.Read(Flags), ct)
            : ServerFlags.Read(Flags);

    // Always the first server that responds. With a random one, a command might not see what the command before it wrote.
    private async Task<CoordinationClientOptions> DiscoverAsync(CoordinationClientOptions options, CancellationToken ct)
    {
        FoundServers found = await ServerDiscovery.FindCoordinationAsync(Flags, ServerFlags.Default, ct);
        options = options with { Servers = found.Addresses };
        if (found.Via is { } via)
        {
            options = options with
            {
                ConnectCallback = (host, port, token) => ServerConnection.OpenAsync(via, host, port, token),
                ConnectTimeout = SshConnection.LoginTimeout,
            };
        }
        return found is { Via: null, Addresses.Count: 1 }
            ? options
            : options with { Servers = [await FourLetterWord.FirstToRespondAsync(options, ct)] };
    }

    private static async Task<CoordinationClient> ConnectAsync(CoordinationClientOptions options, CancellationToken ct)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(ct);
        Task<CoordinationClient> connecting = CoordinationClient.ConnectAsync(options, stop.Token);
        try
        {
            if (options.ConnectCallback is null
                && await Task.WhenAny(connecting, Task.Delay(Soon, ct)) != connecting && await NobodyListensAsync(options, ct))
            {
                await stop.CancelAsync();
            }
            return await connecting;
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            throw Unreachable(options, "connection refused");
        }
        catch (ConnectionLossException e)
        {
            throw Unreachable(options, e.Message);
        }
        catch (CoordinationException e) when (e.ErrorCode == ErrorCode.AuthFailed)
        {
            string hint = options.Tls is null ? " (Skep accepts passwords only over TLS or from the same machine: add --tls)" : "";
            throw new UserException(e.Message + hint);
        }
    }

    /// <summary>Creates the missing ancestors of a path, including the chroot.</summary>
    /// <param name="client">A session with the chroot from the flags.</param>
    /// <param name="path">The path, relative to the chroot.</param>
    public async Task MakeParentsAsync(CoordinationClient client, string path, CancellationToken ct)
    {
        CoordinationClientOptions options = await OptionsAsync(ct);
        if (options.Chroot.Length == 0 || await client.ExistsAsync("/", ct) is not null)
        {
            await MakeAboveAsync(client, path, ct);
            return;
        }

        // A session cannot create its own chroot: this one has none.
        await using CoordinationClient whole = await ConnectAsync(options with { Chroot = "" }, ct);
        await MakeAboveAsync(whole, path == "/" ? options.Chroot : options.Chroot + path, ct);
    }

    private static async Task MakeAboveAsync(CoordinationClient client, string path, CancellationToken ct)
    {
        for (int slash = path.IndexOf('/', 1); slash > 0; slash = path.IndexOf('/', slash + 1))
        {
            try
            {
                await client.CreateAsync(path[..slash], ct: ct);
            }
            catch (CoordinationException e) when (e.ErrorCode == ErrorCode.NodeExists)
            {
                // It exists, as wanted.
            }
            catch (CoordinationException e) when (e.ErrorCode == ErrorCode.NoAuth)
            {
                // A user without the permission to create may still find that the znode exists. If not, the error is rethrown.
                if (await client.ExistsAsync(path[..slash], ct) is null)
                {
                    throw;
                }
            }
        }
    }

    public static UserException Unreachable(CoordinationClientOptions options, string reason) => new(
        $"no coordination service is reachable at {string.Join(", ", options.Servers)}: {reason}. Does swarmd run one there (`swarmd "
        + $"--coordination 2181`){(options.Tls is null ? ", without TLS" : ", over TLS")}? Specify another server with --server "
        + "or $SWARM_COORDINATION");

    public void Warn(string text) => Around.Error.WriteLine("Warning: " + text);

    private static async Task<bool> NobodyListensAsync(CoordinationClientOptions options, CancellationToken ct)
    {
        foreach (string server in options.Servers)
        {
            (string host, int port) = FourLetterWord.Split(server);
            using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
            using var late = CancellationTokenSource.CreateLinkedTokenSource(ct);
            late.CancelAfter(Soon);
            try
            {
                await socket.ConnectAsync(host, port, late.Token);
                return false;
            }
            catch (SocketException e) when (e.SocketErrorCode == SocketError.ConnectionRefused)
            {
                // Another server may be listening.
            }
            catch (Exception e) when (e is SocketException or OperationCanceledException)
            {
                return false;
            }
        }
        return true;
    }
}
