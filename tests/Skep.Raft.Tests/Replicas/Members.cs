using System.Text;
using Skep.Raft.Tests.Host;

namespace Skep.Raft.Tests.Replicas;

/// <summary>Members of one group, each with a log on disk of its own, that can be stopped, started again and cut off.</summary>
internal sealed class Members : IAsyncDisposable
{
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    private readonly TemporaryDirectory _directory = new();
    private readonly Dictionary<ulong, Member> _members = [];

    public Wire Wire { get; } = new();

    public ulong SnapshotEveryEntries { get; init; } = 10_000;

    public ulong KeepEntries { get; init; } = 500;

    public int ElectionTimeoutMs { get; init; } = 600;

    public TimeProvider Time { get; init; } = TimeProvider.System;

    public Member this[ulong id] => _members[id];

    /// <summary>Where a member's log lies.</summary>
    public string DirectoryOf(ulong id) => Path.Combine(_directory.Path, $"{id}");

    public IEnumerable<Member> Up => _members.Values;

    /// <summary>What the members' logs are encrypted with, where nothing else is said.</summary>
    public static byte[] DataKey => new byte[32];

    public static RaftMember Address(ulong id) => new(id, $"member-{id}");

    public static async Task<Members> StartAsync(int count, ulong snapshotEveryEntries = 10_000, ulong keepEntries = 500)
    {
        var members = new Members { SnapshotEveryEntries = snapshotEveryEntries, KeepEntries = keepEntries };
        await members.FoundAsync(count);
        return members;
    }

    public async Task FoundAsync(int count)
    {
        RaftMember[] bootstrap = [.. Enumerable.Range(1, count).Select(i => Address((ulong)i))];
        foreach (RaftMember first in bootstrap)
        {
            await StartAsync(first.Id, bootstrap);
        }
    }

    public async Task<Member> StartAsync(
        ulong id, IReadOnlyList<RaftMember>? bootstrap = null, ulong? snapshotEveryEntries = null, byte[]? dataKey = null,
        string? address = null, KnownAddresses? known = null)
    {
        RaftMember self = address is null ? Address(id) : new RaftMember(id, address);
        RaftHost host = await RaftHost.OpenAsync(new RaftHostOptions
        {
            Directory = DirectoryOf(id),
            DataKey = dataKey ?? DataKey,
            Member = self,
            Addresses = known ?? new(),
            Dial = Wire.DialFrom(id),
            KeepEntries = KeepEntries,
            SegmentSizeBytes = 64 * 1024,
            Seed = (int)id,
            Time = Time,
        });
        var commands = new CommandList();
        ReplicaGroup group = await host.OpenGroupAsync(
            new ReplicaGroupOptions
            {
                GroupId = 7,
                BootstrapMembers = bootstrap ?? [],
                ElectionTimeoutMs = ElectionTimeoutMs,
                HeartbeatMs = 50,
                SnapshotEveryEntries = snapshotEveryEntries ?? SnapshotEveryEntries,
            },
            commands);
        Wire.Attach(self, host);
        return _members[id] = new Member(id, host, group, commands);
    }

    public async Task StopAsync(ulong id)
    {
        Wire.Detach(id);
        Wire.Cut(id);
        await _members[id].Host.DisposeAsync();
        _members.Remove(id);
        Wire.Heal(id);
    }

    /// <summary>Waits until one of the members that can be reached leads, and knows that it does.</summary>
    public async Task<Member> LeaderAsync(params ulong[] without)
    {
        var candidates = Up.Where(m => !without.Contains(m.Id)).ToList();
        using var timeout = new CancellationTokenSource(Timeout);
        var waits = candidates.Select(m => m.Group.WaitForAsync(static s => s.Role == ReplicaRole.Leader, timeout.Token)).ToList();
        try
        {
            await await Task.WhenAny(waits);
        }
        catch (OperationCanceledException)
        {
            Assert.Fail(
                $"none of members {string.Join(", ", candidates.Select(static m => m.Id))} led within "
                + $"{Timeout.TotalSeconds} s: {StatusOfAll()}");
        }

        await timeout.CancelAsync();
        return candidates.Where(static m => m.Group.Status.Role == ReplicaRole.Leader).MaxBy(static m => m.Group.Status.Term)!;
    }

    /// <summary>Proposes until it is taken, as a client does that goes from member to member.</summary>
    public async Task ProposeAsync(string command, params ulong[] without)
    {
        using var timeout = new CancellationTokenSource(Timeout);
        while (true)
        {
            Member leader = await LeaderAsync(without);
            try
            {
                await leader.Group.ProposeAsync(Encoding.UTF8.GetBytes(command), timeout.Token);
                return;
            }
            catch (NotLeaderException)
            {
                // It has just lost the lead; the next one is waited for.
            }
            catch (ProposalLostException)
            {
                if (await WasTakenAsync(command, without))
                {
                    return;
                }
            }
            catch (OperationCanceledException)
            {
                Assert.Fail($"member {leader.Id} took {command} and did not commit it within {Timeout.TotalSeconds} s: {StatusOfAll()}");
            }
        }
    }

    private string StatusOfAll() => string.Join("; ", Up.Select(static m =>
        $"member {m.Id} is {m.Group.Status.Role} in term {m.Group.Status.Term} under {m.Group.Status.LeaderId}, committed "
        + $"{m.Group.Status.CommitIndex} of {m.Group.Status.LastIndex}, others lack {string.Join(",", m.Group.Status.LagByMember)}"));

    // Once a leader has committed in its own term, what it does not hold is never applied.
    private async Task<bool> WasTakenAsync(string command, ulong[] without)
    {
        while (true)
        {
            Member leader = await LeaderAsync(without);
            try
            {
                await leader.Group.ReadIndexAsync().WaitAsync(Timeout);
                return leader.Has(command);
            }
            catch (NotLeaderException)
            {
                // The next one tells.
            }
        }
    }

    public static async Task UntilAppliedAsync(Member member, string command)
    {
        using var timeout = new CancellationTokenSource(Timeout);
        try
        {
            await member.Group.WaitForAsync(_ => member.Has(command), timeout.Token);
        }
        catch (OperationCanceledException)
        {
            Assert.Fail($"member {member.Id} has not applied {command}: {member.Group.Status}");
        }
    }

    public async ValueTask DisposeAsync()
    {
        await Wire.DisposeAsync();
        foreach (Member member in _members.Values)
        {
            await member.Host.DisposeAsync();
        }

        _directory.Dispose();
    }
}

/// <summary>One of them.</summary>
internal sealed record Member(ulong Id, RaftHost Host, ReplicaGroup Group, CommandList Commands)
{
    public bool Has(string command) => Commands.Commands.Any(c => c.Command == command);
}
