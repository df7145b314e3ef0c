using Skep.Raft.Log;

namespace Skep.Raft;

/// <summary>The log of a stopped member, and the member that continues with it.</summary>
public sealed record RaftRecoveryOptions
{
    /// <summary>Directory of the log.</summary>
    public required string Directory { get; init; }

    /// <summary>32 random bytes under which new files are encrypted.</summary>
    public required ReadOnlyMemory<byte> DataKey { get; init; }

    /// <summary>Earlier data keys, which decrypt files written before a rotation.</summary>
    public IReadOnlyList<ReadOnlyMemory<byte>> OlderDataKeys { get; init; } = [];

    /// <summary>The group that defines the members. All other groups of the log follow it.</summary>
    public required ulong GroupId { get; init; }

    /// <summary>The surviving member, with its future address.</summary>
    public required RaftMember Member { get; init; }

    /// <summary>
    /// Empty state machines of the groups whose state must change if entries may be lost. All of them replay their groups' logs,
    /// and the member continues from the snapshots that they then capture, far beyond the last index.
    /// </summary>
    public IReadOnlyDictionary<ulong, IStateMachine> Rewriters { get; init; } = new Dictionary<ulong, IStateMachine>();
}

/// <summary>The state of the surviving member after a recovery.</summary>
/// <param name="GivenUp">The lost members, which are removed; empty if there were none.</param>
/// <param name="LastIndex">The last entry on this member's disk.</param>
/// <param name="CommitIndex">
/// The last entry that this member knows to be committed. It keeps later entries, since the others may have acknowledged them. Entries that
/// only the others had are lost.
/// </param>
public sealed record RaftRecovered(IReadOnlyList<RaftMember> GivenUp, ulong LastIndex, ulong CommitIndex)
{
    /// <summary>Entries that are kept although it is not known whether they were committed.</summary>
    public ulong UncertainEntries => LastIndex > CommitIndex ? LastIndex - CommitIndex : 0;

    /// <summary>The groups whose members were changed; empty if this member was the only one of every group already.</summary>
    public IReadOnlyList<ulong> ChangedGroupIds { get; init; } = [];
}

/// <summary>A group that begins with a snapshot.</summary>
/// <param name="GroupId">Its number.</param>
/// <param name="Index">The last entry in the snapshot, at least 1.</param>
/// <param name="Write">Writes the state machine's bytes.</param>
public sealed record SeededGroup(ulong GroupId, ulong Index, Func<Stream, CancellationToken, Task> Write);

/// <summary>Changes the log of a stopped member: to continue alone when the other members are lost, or to start from a backup.</summary>
public static class RaftRecovery
{
    private const int MaxQueuedWrites = 16;

    // State machines use indexes as epochs, so those of lost entries must not be used again.
    private const ulong SkippedIndexes = 1_000_000;

    /// <summary>Whether the directory contains a log, even a partly created one.</summary>
    public static bool HasLog(string directory) =>
        System.IO.Directory.Exists(directory) && System.IO.Directory.EnumerateFiles(directory).Select(Path.GetFileName).Any(
            static name => FileNames.TryParseSegment(name!, out _) || FileNames.TryParseSnapshot(name!, out _, out _));

    /// <summary>
    /// Makes the member the only voter of every group in its log; it keeps all its entries. This includes groups that it had left, or had
    /// only voted in. It can be interrupted at any point and repeated: the log is either that of a member of the old group, or that of the
    /// only one.
    /// </summary>
    /// <param name="before">
    /// Called with the lost members before anything is written, unless the member is already the only one of the first group.
    /// </param>
    /// <param name="ct">Stops before the write.</param>
    /// <exception cref="InvalidOperationException">There is no log, or the member is not in the group.</exception>
    /// <exception cref="RaftLogException">The log cannot be opened or written.</exception>
    public static async Task<RaftRecovered> ForceSingleAsync(
        RaftRecoveryOptions options, Action<RaftRecovered>? before = null, CancellationToken ct = default)
    {
        if (!HasLog(options.Directory))
        {
            throw new InvalidOperationException($"there is no log in {options.Directory}");
        }

        using RaftLog log = await OpenAsync(options, ct);
        (RaftRecovered found, ForcedGroup first) = Plan(log, options.GroupId, options, follows: false);
        IEnumerable<ForcedGroup> following =
            log.Engine.Groups.Where(id => id != options.GroupId).Select(id => Plan(log, id, options, follows: true).Group);
        List<ForcedGroup> changed = [.. following.Prepend(first).Where(static group => group.Records.Count > 0)];

        // One snapshot may depend on the state of another group, even if an interrupted attempt has rewritten that.
        bool needsReplay = changed.Any(static group => group.Rewrite is not null);
        foreach (ulong id in log.Engine.Groups.Where(id => needsReplay && options.Rewriters.ContainsKey(id)))
        {
            await GroupRewrite.ReplayAsync(log, id, options.Rewriters[id], ct);
        }

        found = found with { ChangedGroupIds = [.. changed.Select(static group => group.Id)] };
        if (first.Records.Count > 0)
        {
            before?.Invoke(found);
        }

        ct.ThrowIfCancellationRequested();
        foreach (ForcedGroup group in changed)
        {
            await log.AppendAsync(group.Records, CancellationToken.None);
            if (group.Rewrite is { } rewrite)
            {
                var snapshot = new SeededGroup(group.Id, rewrite.Index, rewrite.Machine.CaptureSnapshot());
                await GroupRewrite.WriteAsync(log, snapshot, rewrite.Term, options.Member, CancellationToken.None);
            }
        }

        return found;
    }

    private static (RaftRecovered Found, ForcedGroup Group) Plan(RaftLog log, ulong group, RaftRecoveryOptions options, bool follows)
    {
        ulong self = options.Member.Id;
        (ulong last, ulong lastTerm, HardState hard) = log.Engine.Read(group, static g => (g.LastIndex, g.LastTerm, g.HardState));
        (ulong configurationAt, RaftConfiguration configuration) = ReadConfiguration(log, group);
        var others = configuration.Voters.Concat(configuration.OutgoingVoters)
            .Concat(configuration.Learners).Where(m => m.Id != self).DistinctBy(static m => m.Id).ToList();
        if (!follows && !configuration.Voters.Concat(configuration.OutgoingVoters).Concat(configuration.Learners).Any(m => m.Id == self))
        {
            throw new InvalidOperationException(
                last == 0 ? $"the log in {options.Directory} is empty: this member had not heard from its group yet"
                : $"member {self:x} is not in the group of {options.Directory}, whose members are "
                + $"{string.Join(", ", others.Select(static m => $"{m.Id:x} ({m.Address})"))}");
        }

        var found = new RaftRecovered(others, last, Math.Min(hard.Commit, last));
        if (configuration is { Voters: [var only], OutgoingVoters: [], Learners: [] } && only.Id == self)
        {
            // An earlier attempt may have been interrupted before its last record.
            bool isComplete = hard.Term >= lastTerm && hard.Commit >= configurationAt;
            return (found, new(group, isComplete ? [] : [new HardState(Math.Max(hard.Term, lastTerm), self, last).ToRecord(group)]));
        }

        ulong term = Math.Max(hard.Term, lastTerm) + 1;
        LogRecord newTerm = new HardState(term, self, hard.Commit).ToRecord(group);
        if (options.Rewriters.TryGetValue(group, out IStateMachine? machine))
        {
            return (found, new(group, [newTerm], new Rewrite(machine, last + SkippedIndexes, term)));
        }

        // Any prefix of these three records is a usable log. The only voter's disk is a majority, so its entry is committed: from here on
        // it ignores former leaders.
        var alone = LogRecord.Configuration(group, last + 1, term, RaftConfiguration.Single(options.Member).Encode());
        return (found, new(group, [newTerm, alone, new HardState(term, self, last + 1).ToRecord(group)]));
    }

    /// <summary>Begins a log with a snapshot, of a group whose only voter is this member.</summary>
    /// <param name="options">The member; its directory must hold no log.</param>
    /// <param name="index">The last entry in the snapshot, at least 1.</param>
    /// <param name="term">Its term, at least 1.</param>
    /// <param name="write">Writes the state machine's bytes.</param>
    /// <param name="ct">Cancels; the directory must then be deleted.</param>
    /// <exception cref="InvalidOperationException">The directory holds a log.</exception>
    /// <exception cref="RaftLogException">The log cannot be written.</exception>
    public static Task SeedAsync(
        RaftRecoveryOptions options,
        ulong index,
        ulong term,
        Func<Stream, CancellationToken, Task> write,
        CancellationToken ct = default) => SeedAsync(options, index, term, write, [], ct);

    /// <summary>Begins a log with a snapshot of each of several groups, whose only voter is this member.</summary>
    /// <param name="options">The member; its directory must hold no log.</param>
    /// <param name="index">The last entry in the snapshot of the member's first group, at least 1.</param>
    /// <param name="term">The term of all groups, at least 1.</param>
    /// <param name="write">Writes the bytes of the first group's state machine.</param>
    /// <param name="others">The other groups.</param>
    /// <param name="ct">Cancels; the directory must then be deleted.</param>
    /// <exception cref="InvalidOperationException">The directory holds a log.</exception>
    /// <exception cref="RaftLogException">The log cannot be written.</exception>
    public static async Task SeedAsync(
        RaftRecoveryOptions options,
        ulong index,
        ulong term,
        Func<Stream, CancellationToken, Task> write,
        IReadOnlyList<SeededGroup> others,
        CancellationToken ct = default)
    {
        ArgumentOutOfRangeException.ThrowIfZero(index);
        ArgumentOutOfRangeException.ThrowIfZero(term);
        if (HasLog(options.Directory))
        {
            throw new InvalidOperationException($"{options.Directory} already contains a log");
        }

        using RaftLog log = await OpenAsync(options, ct);
        foreach (SeededGroup group in (IEnumerable<SeededGroup>)[new(options.GroupId, index, write), .. others])
        {
            await GroupRewrite.WriteAsync(log, group, term, options.Member, ct);
        }
    }

    private static Task<RaftLog> OpenAsync(RaftRecoveryOptions options, CancellationToken ct)
    {
        var engine = new LogEngineOptions(new DataKeys(options.DataKey, options.OlderDataKeys));
        return Task.Run(() => RaftLog.Open(options.Directory, engine, MaxQueuedWrites, static _ => { }), ct);
    }

    private static (ulong Index, RaftConfiguration Configuration) ReadConfiguration(RaftLog log, ulong group)
    {
        (ulong snapshot, ulong? configurationAt) = log.Engine.Read(group, static g => (g.SnapshotIndex, g.ConfigurationIndex));
        ulong index = 0;
        var configuration = new RaftConfiguration([], [], []);
        if (snapshot > 0)
        {
            using SnapshotReader reader = log.OpenSnapshot(group, snapshot);
            (index, configuration) = (reader.ConfigurationIndex, RaftConfiguration.Decode(reader.Configuration.Span));
        }

        return configurationAt is { } at && at > index
            ? (at, RaftConfiguration.Decode(log.Engine.ReadEntries(group, at, 0)[0].Payload.Span))
            : (index, configuration);
    }

    /// <summary>What makes the member the only voter of a group: records, and then perhaps a snapshot.</summary>
    private sealed record ForcedGroup(ulong Id, IReadOnlyList<LogRecord> Records, Rewrite? Rewrite = null);

    private sealed record Rewrite(IStateMachine Machine, ulong Index, ulong Term);
}
