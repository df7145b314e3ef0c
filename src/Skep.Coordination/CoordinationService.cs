using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Skep.Coordination.Auditing;
using Skep.Coordination.Inspection;
using Skep.Coordination.Replication;
using Skep.Coordination.Serving;
using Skep.Coordination.Sockets;
using Skep.Linux;
using Skep.Raft;

namespace Skep.Coordination;

/// <summary>
/// One member of the coordination service: znodes, sessions and watches, replicated by a Raft group and served over ZooKeeper's protocol.
/// Create it first, open the group with its <see cref="Machine"/>, then call <see cref="StartAsync"/>.
/// </summary>
public sealed class CoordinationService : IAsyncDisposable
{
    /// <summary>The Raft group for znodes.</summary>
    public const ulong GroupId = 2;

    // A command holds many writes, and a snapshot the whole tree.
    private const ulong SnapshotEveryEntries = 50_000;

    private static readonly TimeSpan IdlePeriod = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan LearnersPeriod = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan FilesPeriod = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan BackupTimeout = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan BackupRetryInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan BatchDelayTime = TimeSpan.FromMilliseconds(BatchDelay.TimeoutMs);
    private static readonly TimeSpan Period = TimeSpan.FromMilliseconds(Member.TickMs);
    private readonly CoordinationOptions _options;
    private readonly TimeProvider _time;
    private readonly ILogger<CoordinationService> _logger;
    private readonly GroupConsensus _consensus;
    private readonly Member _member;
    private readonly CoordinationMeter _meter;
    private readonly OpenFiles _openFiles = new();
    private readonly ITimer _ticker;
    private readonly ITimer _delayTimer;
    private AuditFile? _audit;
    private Listener? _listener;
    private bool _isIdle;
    private long _lookedAtLearners;
    private long _lookedAtFiles;

    /// <param name="time">The clock; must be monotonic, and not drift by more than 5 % from the other members'.</param>
    public CoordinationService(CoordinationOptions options, TimeProvider time, ILoggerFactory logs)
    {
        (_options, _time, _logger, _consensus) =
            (options, time, logs.CreateLogger<CoordinationService>(), new GroupConsensus(options.MemberId));
        long start = time.GetTimestamp();
        _member = new Member(
            new MemberOptions
            {
                LinearizableReads = options.LinearizableReads,
                EnforceQuotas = options.EnforceQuotas,
                ReservedParent = options.ReservedParent,
                MaxFrameBytes = options.MaxBufferBytes,
                PasswordOf = options.SaslUsers is { } users ? user => users.GetValueOrDefault(user) : null,
                Audit = options is { AuditFile: not null, Listen: not null } ? line => _audit?.Add(line) : null,
                ClientAddress = () => Endpoint is { } served
                    ? options.AdvertisedHost is { } host ? $"{host}:{served.Port}" : served.ToString()
                    : null,
                Log = _logger,
                NowMs = () => (long)time.GetElapsedTime(start).TotalMilliseconds,
                WallMs = () => time.GetUtcNow().ToUnixTimeMilliseconds(),
                StartDelayTimer = () => _delayTimer!.Change(BatchDelayTime, Timeout.InfiniteTimeSpan),
                OpenFiles = _openFiles,
                Words = options.Words,
                Settings = Settings,
            },
            _consensus);
        Machine = new CoordinationMachine(_member);
        _meter = new CoordinationMeter(_member);
        _delayTimer = time.CreateTimer(
            static member => ((Member)member!).EndDelay(), _member, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        _ticker = time.CreateTimer(
            static me => ((CoordinationService)me!).Tick(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>The group's state machine.</summary>
    public IStateMachine Machine { get; }

    /// <summary>The group's options; the caller sets the bootstrap members.</summary>
    public ReplicaGroupOptions GroupOptions => new()
    {
        GroupId = GroupId,
        Aside = _member.ReceiveAside,
        StatusChanged = () => ThreadPool.UnsafeQueueUserWorkItem(static member => member.Tick(), _member, preferLocal: false),
        SnapshotEveryEntries = SnapshotEveryEntries,
    };

    /// <summary>Shows statistics, sessions and znodes to users without a session.</summary>
    public Inspector Inspector => new(_member);

    /// <summary>Where clients are served; null while they are not.</summary>
    public IPEndPoint? Endpoint => _listener?.Endpoint;

    /// <summary>Starts serving clients, if an address is configured.</summary>
    /// <exception cref="SocketException">The address cannot be listened on.</exception>
    /// <exception cref="IOException">The audit log cannot be written.</exception>
    /// <exception cref="UnauthorizedAccessException">Write permission for the audit log is missing.</exception>
    public Task StartAsync(ReplicaGroup group, CancellationToken ct)
    {
        ct.ThrowIfCancellationRequested();
        _consensus.Group = group;
        if (_options is { AuditFile: { } audit, Listen: not null })
        {
            _audit = new AuditFile(audit, _time, _logger);
        }
        _listener = _options.Listen is null ? null : new Listener(_options, _member, _logger);
        _audit?.Add(AuditLines.OfServer("serverStart", "success"));
        _ticker.Change(Period, Period);
        return Task.CompletedTask;
    }

    /// <summary>Opens a connection for a client in this process, which is a superuser and uses no TLS.</summary>
    /// <exception cref="IOException">This member serves no clients yet.</exception>
    public Stream ConnectAsSuperuser()
    {
        Listener listener = _listener ?? throw new IOException("coordination has not started");
        (Socket ofClient, Socket ofMember) = UnixSocket.Pair();

        // The listener logs its errors, and waits for it when it stops.
        _ = listener.ServeOwnAsync(ofMember);
        return new NetworkStream(ofClient, ownsSocket: true);
    }

    /// <summary>Serves a client that a node relays, with the TLS, limits and authentication of <see cref="Endpoint"/>.</summary>
    /// <param name="socket">Carries the client's bytes. It is closed afterward.</param>
    /// <param name="from">The client's address for ACLs, limits and logs.</param>
    public Task ServeRelayedAsync(Socket socket, IPEndPoint from) =>
        (_listener ?? throw new InvalidOperationException("this member serves no clients")).ServeRelayedAsync(socket, from);

    /// <summary>
    /// Captures the znodes and their ACLs with all writes that were acknowledged before the call. The capture shares its memory with the
    /// tree, and writes continue meanwhile.
    /// </summary>
    /// <returns>Writes the capture, for <see cref="RestoredCoordination.Read"/>; null if the group has not begun.</returns>
    /// <exception cref="TimeoutException">The group has no leader.</exception>
    public async Task<Action<Stream>?> CaptureBackupAsync(CancellationToken ct)
    {
        if (_consensus.Group is not { } group)
        {
            return null;
        }
        using var timeout = new CancellationTokenSource(BackupTimeout, _time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(ct, timeout.Token);
        try
        {
            // Another manager may lead this group, and this member may lag.
            while (true)
            {
                try
                {
                    await group.ReadIndexAsync(either.Token);
                    return _member.Capture().WritePersistentTo;
                }
                catch (NotLeaderException)
                {
                    await Task.Delay(BackupRetryInterval, _time, either.Token);
                }
            }
        }
        catch (OperationCanceledException e) when (!ct.IsCancellationRequested)
        {
            throw new TimeoutException($"coordination had no leader for {BackupTimeout.TotalSeconds} s", e);
        }
    }

    /// <summary>Closes all connections; their sessions remain in the group until they expire.</summary>
    public async ValueTask DisposeAsync()
    {
        await _ticker.DisposeAsync();
        await _delayTimer.DisposeAsync();
        _meter.Dispose();
        if (_listener is { } listener)
        {
            await listener.DisposeAsync();
        }
        if (_audit is { } audit)
        {
            audit.Add(AuditLines.OfServer("serverStop", "invoked"));
            await audit.DisposeAsync();
        }
    }

    private void Tick()
    {
        _member.Tick();
        if (IsDue(ref _lookedAtLearners, LearnersPeriod))
        {
            _consensus.LookAtLearners();
        }
        if (IsDue(ref _lookedAtFiles, FilesPeriod))
        {
            _openFiles.Look();
        }
        bool isIdle = _member.IsIdle;
        if (isIdle != _isIdle)
        {
            _isIdle = isIdle;
            _ticker.Change(isIdle ? IdlePeriod : Period, isIdle ? IdlePeriod : Period);
        }
    }

    private bool IsDue(ref long last, TimeSpan period)
    {
        bool isDue = last == 0 || _time.GetElapsedTime(last) >= period;
        last = isDue ? _time.GetTimestamp() : last;
        return isDue;
    }

    private string Settings() => string.Join('\n',
        $"clientPort={Endpoint?.Port}", $"clientPortAddress={Endpoint?.Address}", $"maxClientCnxns={_options.MaxConnectionsPerAddress}",
        $"jute.maxbuffer={_options.MaxBufferBytes}",
        $"enforceQuota={(_options.EnforceQuotas ? "true" : "false")}",
        $"minSessionTimeout={MemberOptions.MinTimeoutMs}", $"maxSessionTimeout={MemberOptions.MaxTimeoutMs}",
        $"serverId={_options.MemberId}", $"reads={(_options.LinearizableReads ? "linearizable" : "sequential")}", "");
}
