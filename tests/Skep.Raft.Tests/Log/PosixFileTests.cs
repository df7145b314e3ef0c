using CsCheck;
using Skep.Linux;
using Skep.Raft.Log;
using Skep.Raft.Tests.Host;

namespace Skep.Raft.Tests.Log;

/// <summary>Files of the log on a real disk, by whichever way the file system takes appends.</summary>
public sealed class PosixFileTests
{
    private const int SizeBytes = 4 * 1024 * 1024;

    [Fact]
    public void What_is_appended_stands_behind_what_stood_there_and_before_zeros() =>
        Gen.Select(Gen.Int[1, 9_000], Gen.Bool).Array[1, 40].ForAll(
            static appends =>
            {
                using var directory = new TemporaryDirectory();
                using IDiskFile file = new PosixDisk(directory.Path).Create("a", SizeBytes);
                byte[] expected = new byte[SizeBytes];
                int end = 100;
                byte value = (byte)0;
                foreach ((int length, bool isWritten) in appends)
                {
                    byte[] data = new byte[length];
                    Array.Fill(data, ++value);
                    data.CopyTo(expected.AsSpan(end));

                    // Some are written the other way, as a record is that is too long for this one.
                    if (isWritten)
                    {
                        file.Write(end, data);
                        file.Sync();
                    }
                    else if (!file.Append(end, data))
                    {
                        file.Sync();
                    }

                    end += length;
                }

                byte[] found = new byte[SizeBytes];
                Assert.Equal(SizeBytes, file.Read(0, found));
                Assert.True(expected.AsSpan().SequenceEqual(found));
            },
            iter: 30);

    [Fact]
    public void What_is_too_long_for_one_write_is_appended_all_the_same()
    {
        using var directory = new TemporaryDirectory();
        using IDiskFile file = new PosixDisk(directory.Path).Create("a", SizeBytes);
        byte[] data = new byte[1024 * 1024];
        Array.Fill(data, (byte)7);

        Assert.False(file.Append(10, data));
        file.Sync();
        file.Append(10 + data.Length, [8]);

        byte[] found = new byte[data.Length + 2];
        file.Read(10, found);
        Assert.Equal([.. data, 8, 0], found);
    }

    [Fact]
    public void A_file_is_filled_in_pieces_with_rests_between_them()
    {
        using var directory = new TemporaryDirectory();
        int rests = 0;
        using IDiskFile file = new PosixDisk(directory.Path).Create("a", SizeBytes, () => rests++);

        Assert.Equal(SizeBytes, file.LengthBytes);
        Assert.True(rests > 8, $"only {rests} rests");
    }

    [Fact]
    public void A_truncated_file_is_still_read()
    {
        using var directory = new TemporaryDirectory();
        using IDiskFile file = new PosixDisk(directory.Path).Create("a", SizeBytes);
        file.Append(0, [1, 2, 3]);

        file.Truncate(3);

        byte[] found = new byte[10];
        Assert.Equal(3, file.Read(0, found));
        Assert.Equal([1, 2, 3], found[..3]);
    }
}
