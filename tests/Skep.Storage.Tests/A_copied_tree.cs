using System.IO.MemoryMappedFiles;
using Microsoft.Extensions.Time.Testing;
using Skep.Storage.Trees;

namespace Skep.Storage.Tests;

public sealed class A_copied_tree : Scratch
{
    private static readonly string[] Changes =
    [
        "rm -rf A; head -c N /dev/urandom > A", "rm -rf A; mkdir A", "rm -rf A; ln -s nowhere A", "rm -rf A", "mv -T A B", "ln -fT A B",
        "truncate -s N A", "head -c 9000 /dev/urandom | dd of=A bs=N seek=1 conv=notrunc", "fallocate -p -o N -l 50000 A",
        "chown -h N A", "setfattr -n user.n -v N A", "setfattr -x user.n A", "setfacl -d -m u:N:r A", "cp A copy && mv -T copy A",
    ];

    private static readonly string[] Names = ["a", "b", "c", "d", "a/a", "a/b", "b/a"];

    private readonly FakeTimeProvider _time = new(DateTimeOffset.UtcNow);

    private TreeSender Sender => field ??= new(Source.Data, 0, _time);

    [Fact]
    public void Keeps_owners_modes_times_links_attributes_and_names_that_are_not_text()
    {
        Shell(Source.Data, Everything);

        Copy();

        Assert.Equal(Describe(Source.Data), Describe(Target.Data));
    }

    [Fact]
    public void Keeps_holes_without_reading_them()
    {
        Shell(Source.Data, "truncate -s 1T sparse; echo middle | dd of=sparse bs=1 seek=5000000001 conv=notrunc");

        Assert.InRange(Copy(), 0, 50_000);

        Assert.InRange(TreeSender.Measure(Target.Data, default), 0, 50_000);
        Assert.Equal($"{1L << 40}\nmiddle", Shell(Target.Data, "stat -c %s sparse; dd if=sparse bs=1 skip=5000000001 count=6 status=none"));
    }

    [Fact]
    public void Gets_only_the_changed_blocks_even_if_they_were_written_through_a_mapping()
    {
        Shell(Source.Data, "head -c 8M /dev/urandom > table");
        using FileStream table = File.Open(Path.Combine(Source.Data, "table"), FileMode.Open);
        using var mapped = MemoryMappedFile.CreateFromFile(table, null, 0, MemoryMappedFileAccess.ReadWrite, default, leaveOpen: true);
        using MemoryMappedViewAccessor view = mapped.CreateViewAccessor();
        view.Write(1_000_000, 1L);
        Copy();

        // The page is dirty already, so the file's times stay the same.
        view.Write(1_000_000, 2L);

        Assert.InRange(Copy(), 16_384, 17_000);
        Assert.Equal(Describe(Source.Data), Describe(Target.Data));
    }

    [Fact]
    public void Skips_old_files_but_notices_when_they_swap_places()
    {
        Shell(Source.Data, "mkdir a b; echo 1 > a/f; echo 2 > b/f; echo 3 > same; touch -r a/f b/f");
        _time.Advance(TimeSpan.FromDays(100));
        Copy();

        Shell(Source.Data, "mv a c; mv b a; mv c b");
        Copy();

        Assert.Equal(Describe(Source.Data), Describe(Target.Data));
        Assert.Equal(Shell(Root, "stat -f -c %T .").Trim() is "ext2/ext3" or "xfs" or "btrfs" ? 2 : 3, Sender.FilesRead);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task Is_exact_after_a_quiet_pass_whatever_happened_during_the_others(int seed)
    {
        var random = new Random(seed);
        for (int round = 0; round < 10; round++)
        {
            string script = string.Concat(random.GetItems(Changes, 25).Select(change => change
                .Replace("A", Names[random.Next(Names.Length)], StringComparison.Ordinal)
                .Replace("B", Names[random.Next(Names.Length)], StringComparison.Ordinal)
                .Replace("N", $"{random.Next(1, 150_000)}", StringComparison.Ordinal) + "\n"));
            Task changing = Task.Run(() => Shell(Source.Data, $"set +e\n{script}true"));
            while (round % 2 == 0 && !changing.IsCompleted)
            {
                Copy();
            }
            await changing;

            Copy();

            Assert.Equal(Describe(Source.Data), Describe(Target.Data));
        }
    }

    [Fact]
    public void Is_refused_if_it_is_nested_too_deeply()
    {
        Directory.CreateDirectory(Source.Data + string.Concat(Enumerable.Repeat("/d", 513)));

        Assert.EndsWith(
            "is nested in more than 512 directories", Assert.Throws<IOException>(() => Copy()).Message, StringComparison.Ordinal);
    }

    // Returns the size of the pass.
    private long Copy()
    {
        using var pass = new MemoryStream();
        Sender.Send(pass, default);
        pass.Position = 0;
        TreeReceiver.Receive(Target.Data, pass, default);
        return pass.Length;
    }
}
