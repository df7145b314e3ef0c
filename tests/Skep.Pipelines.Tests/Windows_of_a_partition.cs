using System.Buffers.Binary;
using Skep.Kafka;
using Skep.Pipelines.Counting;
using Skep.Pipelines.Definition;

namespace Skep.Pipelines.Tests;

public sealed class Windows_of_a_partition
{
    private const long Noon = 1_769_860_800_000;
    private static readonly PipelineDefinition Minutes = Text.Definition(
        "source = log\nfield = user\nsketch = count\nwindow = 1m\ngrace = 10s\ntarget = out");

    [Fact]
    public void End_with_the_first_record_behind_them()
    {
        PartitionCounter counter = New();
        counter.Take(Batch((0, "a"), (59_999, "b"), (60_000, "c")), Noon + 60_000);
        Assert.True(counter.HasEnded);
        Assert.Equal(new Place(0, Noon + 60_000, Noon, 2), counter.Place);
        WindowPart part = Assert.Single(counter.Parts());
        Assert.Equal((0, 2, 2), (part.First, part.End, part.Tally.Records));
    }

    [Fact]
    public void Take_late_records_while_they_are_open()
    {
        PartitionCounter counter = New();
        counter.Take(Batch((60_000, "a"), (59_000, "b"), (61_000, "c")), Noon + 61_000);
        Assert.False(counter.HasEnded);
        Assert.Equal((3, 1), (counter.Tally.Records, counter.Tally.Late));
    }

    [Fact]
    public void Are_not_ended_by_a_producer_whose_clock_is_far_ahead()
    {
        PartitionCounter counter = New();
        counter.Take(Batch((0, "a"), (3_000_000, "b"), (2_000, "c")), Noon + 2_000);
        Assert.False(counter.HasEnded);
        Assert.Equal((3, 1), (counter.Tally.Records, counter.Tally.Early));
    }

    [Fact]
    public void End_by_the_clock_when_no_record_comes()
    {
        PartitionCounter counter = New();
        counter.Take(Batch((0, "a")), Noon);
        Assert.False(counter.AdvanceIdle(Noon + 69_999, 0) || counter.HasEnded);
        counter.AdvanceIdle(Noon + 70_000, 0);
        Assert.Equal(new Place(0, Noon + 60_000, Noon, 1), counter.Place);
    }

    [Fact]
    public void End_by_the_clock_when_the_times_of_records_stand_still()
    {
        PartitionCounter counter = New();
        counter.Take(Batch((0, "a"), (0, "b")), Noon + 5_000);
        counter.EndOverdue(Noon + 74_999);
        Assert.False(counter.HasEnded);
        counter.EndOverdue(Noon + 75_000);
        Assert.Equal(new Place(0, Noon + 60_000, Noon, 2), counter.Place);
    }

    [Fact]
    public void Begin_with_the_next_record_after_deleted_ones()
    {
        PartitionCounter counter = New();
        counter.SkipTo(7);
        byte[] old = Batch((0, "a"), (60_000, "b"));
        RecordBatch.SetPlace(old, 7, 0);
        counter.Take(old, Noon + 9_000_000);
        Assert.Equal(new Place(0, Noon + 60_000, Noon, 8), counter.Place);
        Assert.Equal((7, 1), (counter.Tally[RecordFate.Deleted], counter.Tally[RecordFate.Counted]));

        // Counted again, when more is deleted.
        var again = new PartitionCounter(Minutes.Rules, 0, counter.Place, Text.NoDecompressor);
        again.SkipTo(100);
        Assert.Equal((true, 8, 8), (again.HasEnded, again.Next, again.Tally[RecordFate.Deleted]));
    }

    [Fact]
    public void Count_batches_of_older_formats_as_corrupt()
    {
        PartitionCounter counter = New();
        byte[] old = new byte[40];
        (old[7], old[11], old[16]) = (2, 28, 1);
        BinaryPrimitives.WriteInt64BigEndian(old.AsSpan(18), Noon);
        byte[] next = Batch((1_000, "a"));
        RecordBatch.SetPlace(next, 3, 0);
        counter.Take([.. old, .. next], Noon + 2_000);
        Assert.Equal((4, 3, 1), (counter.Next, counter.Tally[RecordFate.Corrupt], counter.Tally[RecordFate.Counted]));
    }

    [Fact]
    public void Leave_out_older_records_if_they_shall()
    {
        var counter = new PartitionCounter(
            Minutes.Rules with { LeavesOutLate = true }, 0, new Place(0, 0, Noon, 3), Text.NoDecompressor);
        counter.Take(Batch((0, "a"), (-3_600_000, "b"), (1_000, "c")), Noon + 2_000);
        Assert.Equal((true, 2, 1), (counter.HasEnded, counter.Tally.Records, counter.Tally.Late));
    }

    [Fact]
    public void Have_the_same_records_when_they_are_counted_again()
    {
        PartitionCounter counter = New();
        byte[] first = Batch((0, "a"), (1_000, "b"));
        counter.Take(first, Noon + 1_000);
        counter.AdvanceIdle(Noon + 90_000, 0);

        // A late record has come before the next task began.
        byte[] second = Batch((2_000, "c"));
        RecordBatch.SetPlace(second, 2, 0);
        var again = new PartitionCounter(Minutes.Rules, 0, Place.Parse(0, counter.Place.Text), Text.NoDecompressor);
        again.Take([.. first, .. second], Noon + 100_000);
        Assert.Equal(counter.Parts().Single().ToBytes(), again.Parts().Single().ToBytes());
        again.Begin();
        again.Take([.. first, .. second], Noon + 100_000);
        Assert.Equal((1, 1), (again.Tally.Records, again.Tally.Late));
    }

    [Fact]
    public void Count_what_cannot_be_counted()
    {
        PartitionCounter counter = New();
        byte[][] batches =
        [
            Batch((0, "a")),
            Lines("no JSON", """{"name":"no user"}""", """{"user":null}""", """{"user":"cut"""),
            Compressed(3, codec: 6),
            Compressed(2, codec: 4),
        ];
        long offset = 0;
        foreach (byte[] batch in batches)
        {
            RecordBatch.SetPlace(batch, offset, 0);
            counter.Take(batch, Noon);
            offset = counter.Next;
        }
        Assert.Equal(10, counter.Tally.Records);
        Assert.Equal(
            (1, 2, 2, 3, 2),
            (counter.Tally[RecordFate.Counted], counter.Tally[RecordFate.NotJson], counter.Tally[RecordFate.NoField],
                counter.Tally[RecordFate.UnknownCodec], counter.Tally[RecordFate.Corrupt]));
        Assert.Equal(
            "2 no JSON object (1 truncated), 2 without the field, 3 compressed by an unknown codec, 2 in a corrupt batch",
            string.Join(", ", counter.Tally.Explain()));
    }

    [Fact]
    public void Count_records_without_an_allocation_for_each()
    {
        PartitionCounter counter = New();
        byte[] batch = Batch([.. Enumerable.Range(0, 10_000).Select(static i => (0, $"user {i}"))]);
        counter.Take(batch, Noon);
        counter = New();
        long before = GC.GetAllocatedBytesForCurrentThread();
        counter.Take(batch, Noon);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 10_000);
    }

    private static PartitionCounter New() => new(Minutes.Rules, 0, new Place(0, 0), Text.NoDecompressor);

    private static byte[] Batch(params (int AfterMs, string User)[] records)
    {
        var batch = new RecordBatchBuilder();
        foreach ((int afterMs, string user) in records)
        {
            batch.Add(Noon + afterMs, null, Text.Bytes($$"""{"user":"{{user}}"}"""));
        }
        return batch.Build();
    }

    private static byte[] Lines(params string[] records)
    {
        var batch = new RecordBatchBuilder();
        foreach (string record in records)
        {
            batch.Add(Noon, null, Text.Bytes(record));
        }
        return batch.Build();
    }

    private static byte[] Compressed(int records, short codec)
    {
        var batch = new RecordBatchBuilder();
        for (int i = 0; i < records; i++)
        {
            batch.Add(Noon, null, "{}"u8.ToArray());
        }
        return batch.Build(codec);
    }
}
