using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Skep.Raft.Log;
using Skep.Raft.Transport;

namespace Skep.Raft;

/// <summary>How to open a member's log and its connections to the other members.</summary>
public sealed record RaftHostOptions
{
    /// <summary>The directory of the log. If it does not exist, it is made with mode 0700.</summary>
    public required string Directory { get; init; }

    /// <summary>The key of 32 random bytes with which new files are encrypted.</summary>
    public required ReadOnlyMemory<byte> DataKey { get; init; }

    /// <summary>Earlier data keys, which decrypt the files that were written with them.</summary>
    public IReadOnlyList<ReadOnlyMemory<byte>> OlderDataKeys { get; init; } = [];

    /// <summary>This member, with the address at which the others reach it.</summary>
    public required RaftMember Member { get; init; }

    /// <summary>
    /// Opens an authenticated connection to a member, which passes its end to <see cref="RaftHost.ServeAsync"/>. Set a timeout of some
    /// seconds on both ends (TCP_USER_TIMEOUT): until a broken connection fails, all messages written to it are lost.
    /// </summary>
    public required Func<RaftMember, CancellationToken, Task<Stream>> Dial { get; init; }

    /// <summary>Addresses of other members that are known from elsewhere than the log.</summary>
    public KnownAddresses Addresses { get; init; } = new();

    /// <summary>
    /// The number of entries kept below a snapshot, for followers that are a little behind. Fewer are kept if the log has grown by several
    /// segments since.
    /// </summary>
    public ulong KeepEntries { get; init; } = 500;

    /// <summary>The size of a preallocated file of the log.</summary>
    public int SegmentSizeBytes { get; init; } = LogEngineOptions.DefaultSegmentSizeBytes;

    /// <summary>The seed of the random election timeouts; a different one at each start by default.</summary>
    public int Seed { get; init; } = System.Security.Cryptography.RandomNumberGenerator.GetInt32(int.MaxValue);

    public ILoggerFactory LoggerFactory { get; init; } = NullLoggerFactory.Instance;

    /// <summary>The clock. It must be monotonic, and its speed must not differ by more than 5 % from the other members'.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;
}

/// <summary>A member of several consensus groups. They share one log, one sync and one connection to each other member.</summary>
public sealed class RaftHost : IAsyncDisposable
{
    private const int MaxQueuedWrites = 1024;
    private static readonly TimeSpan FullPause = TimeSpan.FromSeconds(1);

    private readonly RaftHostOptions _options;
    private readonly RaftLog _log;
    private readonly RaftTransport _transport;
    private readonly GroupTicker _ticker;
    private readonly ConcurrentBag<ReplicaGroup> _groups = [];

    private RaftHost(RaftHostOptions options, RaftLog log)
    {
        _options = options;
        _log = log;
        _transport = new RaftTransport(
            options.Member, options.Dial, options.Time, options.LoggerFactory.CreateLogger<RaftTransport>(), options.Addresses);
        _ticker = new GroupTicker(options.Time, _transport);
    }

    public RaftMember Member => _options.Member;

    /// <summary>Whether the log has records of a group.</summary>
    public bool Holds(ulong groupId) => _log.Engine.Groups.Contains(groupId);

    /// <summary>Reads the commands of a group that are on disk after an index, including those that may not be committed.</summary>
    /// <exception cref="RaftLogException">A record is corrupt.</exception>
    public IEnumerable<ReadOnlyMemory<byte>> ReadStoredCommands(ulong groupId, ulong afterIndex)
    {
        const int BatchSizeBytes = 1024 * 1024;
        var source = new LogSource(_log.Engine, groupId);
        while (source.ReadEntries(Math.Max(afterIndex + 1, source.FirstIndex), ulong.MaxValue, BatchSizeBytes) is [.., var last] entries)
        {
            foreach (LogRecord entry in entries.Where(static e => e.Type == RecordType.Command))
            {
                yield return entry.Payload;
            }

            afterIndex = last.Index;
        }
    }

    /// <summary>Opens the log, or begins one in an empty directory.</summary>
    /// <exception cref="RaftLogException">The directory cannot be opened; the derived type and message say why.</exception>
    public static async Task<RaftHost> OpenAsync(RaftHostOptions options, CancellationToken ct = default)
    {
        var engine = new LogEngineOptions(new DataKeys(options.DataKey, options.OlderDataKeys))
        {
            SegmentSizeBytes = options.SegmentSizeBytes,
            KeepEntries = options.KeepEntries,
            Time = options.Time,
        };
        RaftLog log = await Task.Run(
            () => RaftLog.Open(options.Directory, engine, MaxQueuedWrites, static t => RaftMeter.SyncSeconds.Record(t.TotalSeconds)),
            ct);
        if (log.Engine.TornTailWasTruncated)
        {
            GroupMessages.TornTail(options.LoggerFactory.CreateLogger<RaftHost>(), log.Engine.Directory);
        }

        return new RaftHost(options, log);
    }

    /// <summary>Opens a group. The state machine is restored from the snapshot and the committed entries in the log.</summary>
    /// <exception cref="ArgumentException">The election timeout is too short for the heartbeats.</exception>
    public async Task<ReplicaGroup> OpenGroupAsync(ReplicaGroupOptions options, IStateMachine machine, CancellationToken ct = default)
    {
        if (options.ElectionTimeoutMs < 6L * options.HeartbeatMs)
        {
            // An idle leader skips up to four heartbeats, and steps down when it has received nothing for an election timeout.
            throw new ArgumentException(
                $"the election timeout of {options.ElectionTimeoutMs} ms must be at least six heartbeats, {6L * options.HeartbeatMs} ms",
                nameof(options));
        }

        ReplicaStart start = await ReplicaStart.RunAsync(options, _options.Member, _log, machine, ct);
        var random = new Random(Mix((uint)_options.Seed, _options.Member.Id, options.GroupId));
        var group = new ReplicaGroup(
            options,
            _options.Member,
            _log,
            _transport,
            _ticker,
            machine,
            start,
            random,
            _options.Time,
            _options.LoggerFactory.CreateLogger<ReplicaGroup>());
        _groups.Add(group);
        return group;
    }

    /// <summary>
    /// Changes the data key. Returns when no file is encrypted with an older key. Store the new key before the call, and delete the old one
    /// after it: in between, the log can only be opened with both. The call waits while the disk is full or a group has no leader. Only one
    /// call may run at a time.
    /// </summary>
    /// <exception cref="InvalidOperationException">The log holds a group that is not open.</exception>
    /// <exception cref="LogFailedException">The log has failed, and refuses every write.</exception>
    public async Task RotateDataKeyAsync(ReadOnlyMemory<byte> key, CancellationToken ct = default)
    {
        while (!await TryUseKeyAsync(key, ct))
        {
            await Task.Delay(FullPause, _options.Time, ct);
        }

        foreach (ReplicaGroup group in _groups)
        {
            await group.LeaveOlderKeysAsync(ct);
        }

        if (!await _log.BetweenWritesAsync(static log => log.TryForgetOlderKeys(), ct))
        {
            throw new InvalidOperationException(
                $"{_options.Directory} holds a raft group that is not open, under an older data key; open it and change the key again");
        }
    }

    private async Task<bool> TryUseKeyAsync(ReadOnlyMemory<byte> key, CancellationToken ct)
    {
        try
        {
            return await _log.BetweenWritesAsync(
                log =>
                {
                    log.UseKey(key);
                    return true;
                },
                ct);
        }
        catch (LogFullException)
        {
            return false;
        }
    }

    // Members with equal election timeouts would all request votes at the same time, and split them. So the seeds must differ even where
    // the ids differ by one bit, or where a member's seed equals its id: each part is mixed in before the next one is added.
    internal static int Mix(ulong seed, ulong member, ulong group)
    {
        ulong mixed = 0UL;
        foreach (ulong part in (ReadOnlySpan<ulong>)[seed, member, group])
        {
            mixed = (mixed ^ part) * 0x9E37_79B9_7F4A_7C15;
            mixed ^= mixed >> 32;
        }

        return (int)(mixed & int.MaxValue);
    }

    /// <summary>
    /// Whether the connection to a member is open, and the member has not left requests for votes pending for seconds. Also true if no
    /// message has been sent to it yet.
    /// </summary>
    public bool IsConnected(ulong member) => _transport.IsConnected(member);

    /// <summary>The address at which a member is reached, or tried first; null if none is known.</summary>
    public string? AddressOf(ulong member) => _transport.AddressOf(member);

    /// <summary>Announces this member's new address. The addresses in the groups' configurations are changed separately.</summary>
    public void Move(string address) => _transport.Move(address);

    /// <summary>Receives messages on a connection that another member has opened, until it ends; then closes it.</summary>
    /// <param name="stream">The connection, already authenticated.</param>
    /// <param name="from">The member that opened it, as authenticated.</param>
    public Task ServeAsync(Stream stream, ulong from, CancellationToken ct) => _transport.ServeAsync(stream, from, ct);

    /// <summary>
    /// Announces that this member is stopping. Call it before closing the connections of <see cref="ServeAsync"/>: otherwise the others
    /// assume that a leader has died when its connection ends.
    /// </summary>
    public void Leave() => _transport.Leave();

    /// <summary>Closes the groups, the connections and the log.</summary>
    public async ValueTask DisposeAsync()
    {
        foreach (ReplicaGroup group in _groups)
        {
            await group.DisposeAsync();
        }

        _ticker.Dispose();
        await _transport.DisposeAsync();
        _log.Dispose();
    }
}
