using Skep.Linux;
using Skep.Raft.Log;
using Skep.Simulation;

namespace Skep.Raft.Tests.Log;

public sealed class RecoveryTests
{
    private static readonly string First = FileNames.Segment(1);

    [Fact]
    public void A_killed_log_opens_with_all_it_had_and_continues()
    {
        SectorDisk disk = Journal.Killed(5);
        using (LogEngine log = Journal.Open(disk))
        {
            Assert.Equal(Journal.Commands(5), Journal.Texts(log));
            log.Append([Journal.Entry(6)]);
        }

        using LogEngine again = Journal.Open(disk);
        Assert.Equal(Journal.Commands(6), Journal.Texts(again));
    }

    [Fact]
    public void Truncated_at_any_byte_the_log_opens_with_the_records_before_it()
    {
        SectorDisk disk = Journal.Killed(6);
        int size = LogFormat.PaddedFrameSize("command 1".Length);
        for (int cut = LogFormat.HeaderSizeBytes; cut <= LogFormat.HeaderSizeBytes + (6 * size); cut++)
        {
            foreach (bool zeroed in new[] { true, false })
            {
                SectorDisk torn = disk.Copy();
                int kept = cut;
                torn.Spoil(First, bytes =>
                {
                    // Where zeros take the place of zeros, as at the end of a ciphertext now and then, nothing is lost.
                    while (zeroed && kept < bytes.Length && bytes[kept] == 0)
                    {
                        kept++;
                    }

                    bytes.AsSpan(cut).Clear();
                    return zeroed ? bytes : bytes[..cut];
                });
                using LogEngine log = Journal.Open(torn);

                // The padding of the last record may be cut without harm.
                int whole = Math.Min(
                    6, (kept - LogFormat.HeaderSizeBytes + size - (LogFormat.FrameOverheadBytes + "command 1".Length)) / size);
                Assert.Equal(Journal.Commands(whole), Journal.Texts(log));
            }
        }
    }

    [Fact]
    public void A_bad_record_before_the_last_batch_is_refused_naming_file_and_offset()
    {
        SectorDisk disk = Journal.Killed(6);
        int size = LogFormat.PaddedFrameSize("command 1".Length);
        for (int at = LogFormat.HeaderSizeBytes; at < LogFormat.HeaderSizeBytes + (5 * size); at++)
        {
            if ((at - LogFormat.HeaderSizeBytes) % size >= LogFormat.FrameOverheadBytes + "command 1".Length)
            {
                continue;
            }

            SectorDisk spoiled = disk.Copy();
            spoiled.Spoil(First, Flip(at));
            LogCorruptException refused = Assert.Throws<LogCorruptException>(() => Journal.Open(spoiled));
            Assert.Equal(Path.Combine(disk.Directory, First), refused.File);
            Assert.Equal(at - ((at - LogFormat.HeaderSizeBytes) % size), refused.OffsetBytes);
            Assert.Contains(refused.File, refused.Message, StringComparison.Ordinal);
            Assert.Contains(
                refused.OffsetBytes.ToString(System.Globalization.CultureInfo.InvariantCulture), refused.Message, StringComparison.Ordinal);
        }
    }

    [Fact]
    public void A_segment_of_some_mebibytes_opens_as_a_small_one_does()
    {
        const int Segment = 8 << 20;
        var disk = new SectorDisk();
        LogEngine log = Journal.Open(disk, segmentSizeBytes: Segment);
        var texts = Enumerable.Range(1, 20).Select(static i => new string((char)('a' + i), 1000 + (i * 17_771))).ToList();
        for (int i = 0; i < texts.Count; i++)
        {
            log.Append([Journal.Entry((ulong)i + 1, texts[i])]);
        }

        using (LogEngine whole = Journal.Open(disk.Copy(), segmentSizeBytes: Segment))
        {
            Assert.Equal(texts, Journal.Texts(whole));
            Assert.False(whole.TornTailWasTruncated);
        }

        // The last record begins behind three mebibytes; what is wrong with it is a tear, with the one before it corruption.
        int last = LogFormat.HeaderSizeBytes + texts.SkipLast(1).Sum(static t => LogFormat.PaddedFrameSize(t.Length));
        Assert.True(last > 3 << 20);
        SectorDisk torn = disk.Copy();
        torn.Spoil(First, Flip(last));
        using (LogEngine cut = Journal.Open(torn, segmentSizeBytes: Segment))
        {
            Assert.Equal(texts.SkipLast(1), Journal.Texts(cut));
            Assert.True(cut.TornTailWasTruncated);
        }

        SectorDisk corrupt = disk.Copy();
        corrupt.Spoil(First, Flip(last - 1000));
        Assert.Throws<LogCorruptException>(() => Journal.Open(corrupt, segmentSizeBytes: Segment));
    }

    [Fact]
    public void A_stretch_of_lost_sectors_before_the_last_batch_is_refused()
    {
        SectorDisk disk = Journal.Killed(30);
        disk.Spoil(First, bytes =>
        {
            bytes.AsSpan(LogFormat.HeaderSizeBytes + 512, 1024).Clear();
            return bytes;
        });
        Assert.Throws<LogCorruptException>(() => Journal.Open(disk));
    }

    [Fact]
    public void Later_records_of_the_same_unsynced_batch_do_not_make_a_tear_corruption()
    {
        var disk = new SectorDisk();
        LogEngine log = Journal.Open(disk);
        log.Append([Journal.Entry(1), Journal.Entry(2)]);
        log.Append([Journal.Entry(3), Journal.Entry(4, term: 2), Journal.Entry(5, term: 3)]);
        int size = LogFormat.PaddedFrameSize("command 1".Length);

        // Of the second batch, which was never acknowledged, the sectors of 3 and 5 arrived, that of 4 did not.
        disk.Spoil(First, bytes =>
        {
            bytes.AsSpan(LogFormat.HeaderSizeBytes + (int)CommandFrame.SizesOf([Journal.Entry(1), Journal.Entry(2)]) + size, size).Clear();
            return bytes;
        });
        using LogEngine again = Journal.Open(disk);
        Assert.True(again.TornTailWasTruncated);
        Assert.Equal(Journal.Commands(3), Journal.Texts(again));
    }

    [Fact]
    public void After_an_orderly_close_any_flipped_bit_is_refused_or_harmless()
    {
        SectorDisk disk = Journal.Closed(4);
        foreach (string name in disk.List())
        {
            for (int at = 0; at < disk.Content(name).Length; at++)
            {
                SectorDisk spoiled = disk.Copy();
                spoiled.Spoil(name, Flip(at));
                try
                {
                    using LogEngine log = Journal.Open(spoiled);
                    Assert.Equal(Journal.Commands(4), Journal.Texts(log));
                }
                catch (LogCorruptException e)
                {
                    Assert.Equal(Path.Combine(disk.Directory, name), e.File);
                }
            }
        }
    }

    [Fact]
    public void A_missing_segment_is_refused_by_name()
    {
        SectorDisk disk = Journal.Closed(4);
        Journal.Open(disk).Dispose();
        SectorDisk missing = disk.Copy();
        missing.Delete(FileNames.Segment(2));
        Assert.EndsWith(
            FileNames.Segment(2), Assert.Throws<LogCorruptException>(() => Journal.Open(missing)).File, StringComparison.Ordinal);
        missing = disk.Copy();
        missing.Delete(FileNames.Segment(1));
        Assert.Contains("missing", Assert.Throws<LogCorruptException>(() => Journal.Open(missing)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_file_under_another_files_name_is_refused()
    {
        SectorDisk disk = Journal.Closed(4);
        byte[] other = disk.Content(FileNames.Segment(1));
        disk.Spoil(FileNames.Segment(2), _ => other);
        Assert.Contains("renamed", Assert.Throws<LogCorruptException>(() => Journal.Open(disk)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Another_data_key_is_told_from_corruption() =>
        Assert.Throws<WrongDataKeyException>(() => Journal.Open(Journal.Closed(2), key: TestKeys.OtherDataKey));

    [Fact]
    public void After_a_rotation_the_older_data_key_still_reads_the_older_files()
    {
        SectorDisk disk = Journal.Closed(2);
        LogEngineOptions both = TestKeys.Options() with { };
        both = new LogEngineOptions(new DataKeys(TestKeys.OtherDataKey, [TestKeys.DataKey])) { SegmentSizeBytes = both.SegmentSizeBytes };
        using (var log = LogEngine.Open(disk, both))
        {
            log.Append([Journal.Entry(3)]);
        }

        using var again = LogEngine.Open(disk, both);
        Assert.Equal(Journal.Commands(3), Journal.Texts(again));
    }

    [Fact]
    public void Another_format_version_is_refused_by_number()
    {
        SectorDisk disk = Journal.Closed(2);
        disk.Spoil(First, bytes =>
        {
            bytes[8] = 3;
            System.Buffers.Binary.BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(4092), Crc32C.Compute(bytes.AsSpan(0, 4092)));
            return bytes;
        });
        Assert.Equal(3u, Assert.Throws<LogVersionException>(() => Journal.Open(disk)).FoundVersion);
    }

    [Fact]
    public void What_a_failed_sync_left_in_the_cache_is_written_again_before_it_counts()
    {
        SectorDisk disk = Journal.Killed(2);
        LogEngine log = Journal.Open(disk);
        disk.FailNextSync = true;
        Assert.Throws<LogFailedException>(() => log.Append([Journal.Entry(3)]));
        Assert.Throws<LogFailedException>(() => log.Append([Journal.Entry(3)]));

        // The next process finds entry 3 in the cache and goes by it; then the power goes.
        LogEngine next = Journal.Open(disk);
        Assert.Equal(Journal.Commands(3), Journal.Texts(next));
        using LogEngine last = Journal.Open(disk.AfterPowerLoss(new Random(1)));
        Assert.Equal(Journal.Commands(3), Journal.Texts(last));
    }

    private static Func<byte[], byte[]> Flip(int at) => bytes =>
    {
        bytes[at] ^= (byte)(1 << (at % 8));
        return bytes;
    };
}
