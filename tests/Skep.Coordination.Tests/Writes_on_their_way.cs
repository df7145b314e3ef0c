using Skep.Coordination.Replication;
using Skep.Coordination.Serving;

namespace Skep.Coordination.Tests;

public sealed class Writes_on_their_way
{
    private readonly Group _group = new();
    private readonly WriteQueue _queue;
    private long _nowMs = 77;

    public Writes_on_their_way() => _queue = Queue();

    [Fact]
    public void Wait_for_the_command_before_them_and_go_together()
    {
        for (int i = 0; i < 20; i++)
        {
            Add(10);
        }
        Assert.Single(_group.Commands);
        _group.Decided.Dequeue()();
        Assert.Equal(2, _group.Commands.Count);
        Assert.Equal(19, CountOf(_group.Commands[1]));
        Assert.Equal(1_077, Write.ReadHead(_group.Commands[1].Span));
    }

    [Fact]
    public void Do_not_wait_for_it_where_that_takes_long_and_are_at_most_four_commands()
    {
        Add(10);
        _nowMs += 5;
        _group.Decided.Dequeue()();
        for (int i = 0; i < 20; i++)
        {
            Add(10);
        }
        Assert.Equal(5, _group.Commands.Count);
        while (_group.Commands.Count == 5)
        {
            _group.Decided.Dequeue()();
        }
        Assert.Equal(16, CountOf(_group.Commands[5]));
    }

    [Fact]
    public void Wait_briefly_for_those_of_clients_that_just_got_a_response()
    {
        int asked = 0;
        WriteQueue queue = Queue(() => asked++);
        Add(queue);
        Add(queue);
        _group.Decided.Dequeue()();
        Assert.Equal((1, 1), (_group.Commands.Count, asked));
        Add(queue);
        Assert.Equal(2, CountOf(_group.Commands[1]));

        // One of the two stays away.
        _group.Decided.Dequeue()();
        Add(queue);
        Assert.Equal((2, 2), (_group.Commands.Count, asked));
        queue.EndDelay();
        Assert.Equal(1, CountOf(_group.Commands[2]));
        Assert.Equal(0, _group.NotProposed);
        queue.EndDelay();
        Assert.Equal(3, _group.Commands.Count);
    }

    [Fact]
    public void Go_to_the_leader_where_another_leads()
    {
        _group.GroupStatus = new(2, 1, Leads: false, 3);
        Add(10);
        Assert.Equal(2UL, _group.Asides.Single().To);
        Assert.Equal(WriteQueue.AsideKind, _group.Asides.Single().Bytes[0]);
        Assert.Empty(_group.Commands);
    }

    [Fact]
    public void Are_forgotten_where_nobody_leads_since_their_members_send_them_again()
    {
        _group.GroupStatus = default;
        Add(10);
        _group.GroupStatus = new(1, 2, Leads: true, 3);
        Add(10);
        Assert.Equal(1, CountOf(_group.Commands.Single()));
    }

    [Fact]
    public void Are_split_between_two_writes_to_fit_a_command()
    {
        for (int i = 0; i < 30; i++)
        {
            _queue.Add(Write.Request(1, 1, i, Jute.OpCode.SetData, new byte[300_000]));
        }
        _queue.Flush();
        while (_group.Decided.TryDequeue(out Action? decided))
        {
            decided();
        }
        Assert.All(_group.Commands, static c => Assert.InRange(c.Length, 1, 1_400_000));
        Assert.Equal(30, _group.Commands.Sum(CountOf));
    }

    [Fact]
    public void Have_the_members_they_are_of_told_when_their_command_is_committed()
    {
        Receive(from: 3);
        Receive(from: 2);
        Receive(from: 2);
        Add(10);
        _group.Decided.Dequeue()();
        Add(10);
        _group.Decided.Dequeue()();
        Assert.Equal([[3UL], [2UL], []], _group.AwaitedBy);

        void Receive(ulong from) => _queue.Receive(from, Write.Request(1, 1, 1, Jute.OpCode.SetData, new byte[10]));
    }

    [Fact]
    public void Are_taken_up_once_no_lock_is_held_and_those_of_others_by_who_brings_them()
    {
        _queue.Receive(3, Write.Request(1, 1, 1, Jute.OpCode.SetData, new byte[10]));
        Assert.Equal(1, _group.NotProposed);
        _group.ProposeQueued();
        Add(10);
        _group.Decided.Dequeue()();
        Assert.Equal((2, 0), (_group.Commands.Count, _group.NotProposed));
        _group.Decided.Dequeue()();
        Add(10);
        Assert.Equal((3, 0), (_group.Commands.Count, _group.NotProposed));
    }

    [Fact]
    public void Do_not_fill_the_leaders_memory()
    {
        for (int i = 0; i < 100; i++)
        {
            _queue.Receive(2, new byte[1024 * 1024]);
        }
        Assert.InRange(_queue.Dropped, 30, 40);
    }

    private WriteQueue Queue(Action? startDelayTimer = null) =>
        new(_group, () => _nowMs, () => 1_000 + _nowMs, startDelayTimer: startDelayTimer);

    private void Add(int sizeBytes) => Add(_queue, sizeBytes);

    private static void Add(WriteQueue queue, int sizeBytes = 10)
    {
        queue.Add(Write.Request(1, 1, 1, Jute.OpCode.SetData, new byte[sizeBytes]));
        queue.Flush();
    }

    private static int CountOf(ReadOnlyMemory<byte> command) => Write.CountIn(command[Write.HeadSizeBytes..]);

    /// <summary>A group that decides when the test says so.</summary>
    private sealed class Group : IConsensus
    {
        public List<ReadOnlyMemory<byte>> Commands { get; } = [];

        public List<(ulong To, byte[] Bytes)> Asides { get; } = [];

        public Queue<Action> Decided { get; } = new();

        public GroupStatus GroupStatus { get; set; } = new(1, 1, Leads: true, 3);

        public string Members => "";

        public string OwnAddress => "";

        public IReadOnlyList<ulong> Others => [];

        /// <summary>Commands that nobody had the group see to.</summary>
        public int NotProposed { get; private set; }

        public List<ulong[]> AwaitedBy { get; } = [];

        public void Propose(ReadOnlyMemory<byte> command, ulong[] awaitedBy, Action decided)
        {
            AwaitedBy.Add(awaitedBy);
            Commands.Add(command);
            Decided.Enqueue(decided);
            NotProposed++;
        }

        public void ProposeQueued() => NotProposed = 0;

        public void ReadIndex(Action<bool> done) => throw new InvalidOperationException("nobody reads here");

        public void SendAside(ulong member, ReadOnlyMemory<byte> bytes) => Asides.Add((member, bytes.ToArray()));
    }
}
