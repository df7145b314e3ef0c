using System.CommandLine;
using System.Net.Security;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Skep.Kafka;
using Swarmctl.Connection;
using Swarmctl.Flags;

namespace Swarmctl.Streams;

/// <summary>One run of a <c>streams</c> command: its flags, its output, and its connections to brokers.</summary>
internal sealed class StreamsRun(ParseResult flags) : IDisposable
{
    /// <summary>The timeout of each request of a command that must also work while nodes are frozen.</summary>
    public static readonly TimeSpan DiagnosisTimeout = TimeSpan.FromSeconds(3);

    private const string Default = "127.0.0.1:9092";
    private const short MetadataVersion = 12;
    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan LeaderTimeout = TimeSpan.FromSeconds(10);

    private static readonly Option<string> Server = new("--server")
    {
        Description = $"Brokers to connect to, host:port[,host:port] (default: $SWARM_STREAMS, the cluster's, or {Default})",
        DefaultValueFactory = static _ => Environment.GetEnvironmentVariable("SWARM_STREAMS") is { Length: > 0 } given ? given : null!,
        HelpName = "string",
    };

    private static readonly Option<string> User = new("--user")
    {
        Description = "User to log in as (default: $SWARM_STREAMS_USER; nobody without it)",
        DefaultValueFactory = static _ => Environment.GetEnvironmentVariable("SWARM_STREAMS_USER")!,
        HelpName = "string",
    };

    private static readonly Option<string> Password = new("--password-file")
    {
        Description = "File with the user's password (default: $SWARM_STREAMS_PASSWORD_FILE, or asked for)",
        DefaultValueFactory = static _ => Environment.GetEnvironmentVariable("SWARM_STREAMS_PASSWORD_FILE")!,
        HelpName = "string",
    };

    private readonly Dictionary<int, BrokerConnection> _brokers = [];
    private FoundServers? _found;
    private SaslLogin? _login;
    private BrokerConnection? _first;

    // When the command began to wait for leaders. It waits once, however many topics it asks about.
    private long? _waitsSince;

    // The brokers that the last answer named. They are tried when those of --server do not answer.
    private string[] _known = [];

    /// <summary>The flags that say which brokers to connect to, and how.</summary>
    public static Symbol[] Connection => [Server, User, Password, .. TlsFlags.All];

    /// <summary>The brokers to connect to. Those of the cluster are known after the first request.</summary>
    public string Servers => flags.GetValue(Server) ?? string.Join(',', _found?.Addresses ?? [Default]);

    /// <summary>Whether the user named them with the flag itself.</summary>
    public bool HasServerFlag => flags.GetResult(Server) is { Implicit: false };

    public ParseResult Flags => flags;

    public CommandEnvironment Around { get; } = (CommandEnvironment)flags.InvocationConfiguration;

    public TextWriter Output => Around.Output;

    public bool Json => flags.GetValue(GlobalFlags.Format) == "json";

    /// <summary>A short timeout for each request. With it, a server that accepts connections and does not respond is passed over.</summary>
    public TimeSpan? RequestTimeout { get; set; }

    /// <summary>Finds offsets in partitions.</summary>
    public OffsetLookup Offsets => field ??= new OffsetLookup(this);

    /// <summary>Whether the command has time left for <see cref="WaitForLeadersAsync"/>.</summary>
    public bool MayWait => _waitsSince is not { } since || Around.Time.GetElapsedTime(since) < LeaderTimeout;

    /// <summary>Makes a command whose failures are all reported as <see cref="UserException"/>.</summary>
    public static Command Command(
        string name, string description, Func<StreamsRun, CancellationToken, Task> run, params Symbol[] parts)
    {
        Command command = CommandFactory.Make(name, description, static (_, _) => Task.CompletedTask, [.. parts, .. Connection]);
        command.SetAction(async (parsed, ct) =>
        {
            using var one = new StreamsRun(parsed);
            try
            {
                await run(one, ct);
                return 0;
            }
            catch (Exception e) when (e is IOException or KafkaFormatException or InvalidDataException)
            {
                throw new UserException(e.Message);
            }
        });
        return command;
    }

    /// <summary>The positional arguments.</summary>
    /// <exception cref="UserException">There are too few or too many.</exception>
    public string[] Words(Argument<string[]> words, int min, int max, string usage) =>
        CommandFactory.Given(flags, words, min, max, usage);

    /// <summary>Asks any broker.</summary>
    /// <exception cref="UserException">None can be reached.</exception>
    public async Task<TResponse> AskAsync<TResponse>(IKafkaStructure request, short version, CancellationToken ct)
        where TResponse : IKafkaMessage<TResponse>
    {
        _first ??= await ConnectAsync(ct);
        try
        {
            return await _first.AskAsync<TResponse>(request, version, ct);
        }
        catch (IOException)
        {
            // The next request gets another connection.
            _first.Dispose();
            _first = null;
            throw;
        }
    }

    /// <summary>Asks one broker.</summary>
    public async Task<TResponse> AskAsync<TResponse>(int broker, IKafkaStructure request, short version, CancellationToken ct)
        where TResponse : IKafkaMessage<TResponse>
    {
        if (!_brokers.TryGetValue(broker, out BrokerConnection? connection))
        {
            MetadataResponse known = await MetadataAsync([], ct);
            MetadataBroker address = known.Brokers.FirstOrDefault(b => b.NodeId == broker)
                ?? throw new IOException($"broker {broker} does not answer");
            connection = await BrokerConnection.ConnectAsync(address.Host, address.Port, _found?.Via, Tls(), Login(), ct);
            connection.Timeout = RequestTimeout ?? connection.Timeout;
            _brokers[broker] = connection;
        }
        try
        {
            return await connection.AskAsync<TResponse>(request, version, ct);
        }
        catch (IOException)
        {
            // The next request gets another connection.
            _brokers.Remove(broker);
            connection.Dispose();
            throw;
        }
    }

    /// <summary>The broker that keeps a consumer group: any of Skep's, but one of Kafka's.</summary>
    /// <exception cref="IOException">There is none at the moment.</exception>
    public async Task<int> CoordinatorAsync(string group, CancellationToken ct)
    {
        const short Version = 2;
        FindCoordinatorResponse found = await AskAsync<FindCoordinatorResponse>(new FindCoordinatorRequest { Key = group }, Version, ct);
        if (found.ErrorCode == KafkaError.CoordinatorNotAvailable)
        {
            throw new IOException($"{group}: {KafkaErrors.Text(found.ErrorCode)}");
        }
        Check(found.ErrorCode, found.ErrorMessage, group);
        return found.NodeId;
    }

    /// <summary>Describes topics.</summary>
    /// <param name="topics">Their names; null for all.</param>
    public async Task<MetadataResponse> MetadataAsync(string[]? topics, CancellationToken ct)
    {
        MetadataResponse answer = await AskAsync<MetadataResponse>(
            new MetadataRequest { Topics = topics?.Select(static t => new MetadataTopicName { Name = t }).ToArray() }, MetadataVersion, ct);
        _known = [.. answer.Brokers.Select(static b => $"{b.Host}:{b.Port}")];
        return answer;
    }

    /// <summary>Describes a topic.</summary>
    /// <exception cref="UserException">There is none.</exception>
    public async Task<MetadataTopic> TopicAsync(string name, CancellationToken ct)
    {
        MetadataTopic topic = (await MetadataAsync([name], ct)).Topics[0];
        return topic.ErrorCode == 0 ? topic
            : topic.ErrorCode == KafkaError.TopicAuthorizationFailed
            ? throw new UserException($"{name}: {KafkaErrors.Text(topic.ErrorCode)}")
            : throw new UserException($"there is no topic '{name}': make it with swarmctl streams create {name}");
    }

    /// <summary>Pauses for a moment, and returns the same partitions with their latest leaders.</summary>
    /// <exception cref="UserException">The topic is gone, or no broker answers.</exception>
    public async Task<MetadataTopic> WaitForLeadersAsync(MetadataTopic topic, CancellationToken ct)
    {
        _waitsSince ??= Around.Time.GetTimestamp();
        await Task.Delay(TimeSpan.FromMilliseconds(100), Around.Time, ct);
        try
        {
            MetadataTopic latest = await TopicAsync(topic.Name!, ct);
            HashSet<int> wanted = [.. topic.Partitions.Select(static p => p.Index)];
            return latest.TopicId == topic.TopicId
                ? OffsetLookup.Only(latest, wanted.Contains)
                : throw new UserException($"{topic.Name} was deleted and created again meanwhile: run the command again");
        }
        catch (IOException)
        {
            // The broker that gave the metadata is gone too. The next call connects to another.
            return topic;
        }
    }

    /// <summary>Ends the wait when the leaders have answered, so that the next change of a leader gets the full time.</summary>
    public void EndWait() => _waitsSince = null;

    /// <summary>Writes one line of JSON.</summary>
    public void WriteJson(Action<Utf8JsonWriter> write)
    {
        using var bytes = new MemoryStream();
        using (var writer = new Utf8JsonWriter(bytes))
        {
            write(writer);
        }
        Output.WriteLine(Encoding.UTF8.GetString(bytes.ToArray()));
    }

    /// <summary>Writes a list, an object for each of its items.</summary>
    public void WriteJsonList<T>(IEnumerable<T> items, Action<Utf8JsonWriter, T> write) => WriteJson(w =>
    {
        w.WriteStartArray();
        foreach (T item in items)
        {
            w.WriteStartObject();
            write(w, item);
            w.WriteEndObject();
        }
        w.WriteEndArray();
    });

    /// <exception cref="UserException">The broker has refused it.</exception>
    public static void Check(short error, string? message, string what)
    {
        if (error != 0)
        {
            throw new UserException($"{what}: {(string.IsNullOrEmpty(message) ? KafkaErrors.Text(error) : message)}");
        }
    }

    /// <summary>Who logs in; null for nobody.</summary>
    /// <exception cref="UserException">There is no password.</exception>
    public SaslLogin? Login()
    {
        if (_login is not null || flags.GetValue(User) is not { Length: > 0 } user)
        {
            return _login;
        }
        string? password = flags.GetValue(Password) is { Length: > 0 } file ? PasswordFile.Read(file, Password.Name)
            : TerminalSecret.Ask($"Password for {user}: ");
        return _login = new SaslLogin(user, password ?? throw new UserException($"--user {user} needs --password-file"));
    }

    public void Dispose()
    {
        _first?.Dispose();
        foreach (BrokerConnection broker in _brokers.Values)
        {
            broker.Dispose();
        }
    }

    private async Task<BrokerConnection> ConnectAsync(CancellationToken ct)
    {
        if (flags.GetValue(Server) is null)
        {
            _found ??= await ServerDiscovery.FindBrokersAsync(flags, Default, ct);
        }
        string given = Servers;
        var reasons = new List<string>();
        foreach (string server in given.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries).Union(_known))
        {
            int colon = server.LastIndexOf(':');
            if (colon <= 0 || !ushort.TryParse(server.AsSpan(colon + 1), out ushort port))
            {
                throw new UserException($"--server (or $SWARM_STREAMS) {server}: expected host:port, for instance {Default}");
            }
            try
            {
                BrokerConnection connection =
                    await BrokerConnection.ConnectAsync(server[..colon].Trim('[', ']'), port, _found?.Via, Tls(), Login(), ct);
                return await ProbeAsync(connection, hasOthers: given.Contains(','), ct);
            }
            catch (IOException e)
            {
                reasons.Add(e.Message);
            }
        }
        throw new UserException(
            $"no broker answers at {given}{_found?.Origin}: {reasons.FirstOrDefault()}. Does swarmd serve one there "
            + "(`swarmd --streams 9092`)? Name another with --server or $SWARM_STREAMS");
    }

    // A broker that is frozen, starting or has a failed disk accepts connections, and serves nothing.
    private async Task<BrokerConnection> ProbeAsync(BrokerConnection connection, bool hasOthers, CancellationToken ct)
    {
        try
        {
            TimeSpan usual = RequestTimeout ?? connection.Timeout;
            if (RequestTimeout is not null || hasOthers)
            {
                connection.Timeout = RequestTimeout ?? ProbeTimeout;
                await connection.AskAsync<MetadataResponse>(new MetadataRequest { Topics = [] }, MetadataVersion, ct);
            }

            connection.Timeout = usual;
            return connection;
        }
        catch (IOException)
        {
            connection.Dispose();
            throw;
        }
    }

    private SslClientAuthenticationOptions? Tls()
    {
        try
        {
            return TlsFlags.Read(flags);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or CryptographicException)
        {
            throw new UserException(e.Message);
        }
    }
}
