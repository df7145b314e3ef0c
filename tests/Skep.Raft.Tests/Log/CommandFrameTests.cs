using CsCheck;
using Skep.Raft.Log;
using Skep.Simulation;

namespace Skep.Raft.Tests.Log;

public sealed class CommandFrameTests
{
    // Runs of commands of some groups and terms, with other records between them.
    private static readonly Gen<List<LogRecord>> Batches =
        Gen.Select(Gen.Int[0, 9], Gen.ULong[1, 2], Gen.Int[0, 300]).List[1, 200].Select(steps =>
        {
            var records = new List<LogRecord>();
            var last = new Dictionary<ulong, ulong>();
            ulong term = 1;
            foreach ((int kind, ulong group, int size) in steps)
            {
                term += kind == 9 ? 1u : 0;
                if (kind == 8)
                {
                    records.Add(new HardState(term, 1, 0).ToRecord(group));
                    continue;
                }

                ulong index = last[group] = last.GetValueOrDefault(group) + 1;
                byte[] payload = new byte[kind == 0 ? size * 100 : size];
                payload.AsSpan().Fill((byte)index);
                records.Add(kind == 7 ? LogRecord.NoOp(group, index, term) : LogRecord.Command(group, index, term, payload));
            }

            return records;
        });

    [Fact]
    public void Whatever_a_batch_holds_reads_back_from_whatever_entry_on() =>
        Gen.Select(Batches, Gen.Int[0, 40_000]).ForAll((batch, readSizeBytes) =>
        {
            var disk = new SectorDisk();
            using (LogEngine log = Journal.Open(disk, segmentSizeBytes: 1 << 20))
            {
                log.Append(batch);
                Compare(log, batch, readSizeBytes);
            }

            using LogEngine again = Journal.Open(disk, segmentSizeBytes: 1 << 20);
            Compare(again, batch, readSizeBytes);
        }, iter: 200);

    [Fact]
    public void Short_commands_share_frames_and_a_reader_gets_no_more_than_it_asks_for()
    {
        var disk = new SectorDisk();
        using LogEngine log = Journal.Open(disk, segmentSizeBytes: 1 << 20);
        long before = log.End.OffsetBytes;
        log.Append([.. Enumerable.Range(1, 1000).Select(i => LogRecord.Command(1, (ulong)i, 1, new byte[128]))]);
        Assert.InRange(log.End.OffsetBytes - before, 132_000, 132_500);
        Assert.InRange(log.ReadEntries(1, 1, 33_000).Count, 240, 250);
        Assert.Equal(1000, log.ReadEntries(1, 1, 133_000).Count);
        Assert.Single(log.ReadEntries(1, 500, 0));
    }

    [Fact]
    public void A_frame_that_does_not_hold_what_its_head_says_is_refused()
    {
        LogRecord[] commands = new[] { Journal.Entry(5), Journal.Entry(6), Journal.Entry(7) };
        Assert.Equal(3, CommandFrame.Gather(commands, 0, out int size));
        byte[] payload = new byte[size];
        CommandFrame.Write(commands, 0, 3, payload);
        var frame = new LogRecord(RecordType.Commands, 1, 5, 1, payload);
        var read = new LogRecord[3];
        Assert.Null(CommandFrame.Read(frame, 3, 0, read));
        Assert.Equal("the record ends within its command 4 of 4", CommandFrame.Read(frame, 4, 0, read));
        Assert.Equal("the record has trailing bytes after its 2 commands", CommandFrame.Read(frame, 2, 0, read));
        payload[0] = 200;
        Assert.Equal("the record ends within its command 1 of 3", CommandFrame.Read(frame, 3, 0, read));
        payload[3] = 0x80;
        Assert.Equal("the record ends within its command 1 of 3", CommandFrame.Read(frame, 3, 0, read));
    }

    [Fact]
    public void A_head_that_promises_more_commands_than_can_be_is_no_record()
    {
        using var cipher = new FrameCipher(TestKeys.DataKey, FrameTests.Header);
        byte[] frame = new byte[LogFormat.PaddedFrameSize(40)];
        foreach ((int count, bool isSound) in new[]
        {
            (-1, false),
            (0, false),
            (1, false),
            (2, true),
            (10, true),
            (11, false),
            (int.MaxValue, false),
        })
        {
            cipher.Seal(frame, new FrameHeader(8192, 4096, 3, Journal.Entry(1), count, 40));
            Assert.Equal(isSound, FrameHeader.Read(frame, 8192, out _) is null);
        }
    }

    private static void Compare(LogEngine log, List<LogRecord> batch, int readSizeBytes)
    {
        foreach (IGrouping<ulong, LogRecord> group in batch.Where(r => r.IsEntry).GroupBy(r => r.Group))
        {
            var expected = group.ToList();
            for (int from = 0; from < expected.Count; from += 7)
            {
                IReadOnlyList<LogRecord> read = log.ReadEntries(group.Key, expected[from].Index, readSizeBytes);
                Assert.NotEmpty(read);
                for (int i = 0; i < read.Count; i++)
                {
                    Assert.Equal(expected[from + i] with { Payload = default }, read[i] with { Payload = default });
                    Assert.True(expected[from + i].Payload.Span.SequenceEqual(read[i].Payload.Span));
                }
            }

            Assert.Equal(expected[^1].Term, log.Read(group.Key, static g => g.LastTerm));
        }
    }
}
