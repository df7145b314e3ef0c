using Skep.Networking.Model;
using Skep.Networking.Table;
using Skep.V1;

namespace Skep.Networking.Tests.Table;

public sealed class EndpointTableTests : IDisposable
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("skep-table-");
    private readonly EndpointTable _table = new("self");

    private string FilePath => Path.Combine(_directory.FullName, "endpoints");

    public void Dispose() => _directory.Delete(recursive: true);

    [Theory]
    [InlineData(1, 9)]
    [InlineData(0, 99)]
    public void An_older_version_is_refused_and_changes_nothing(ulong epoch, ulong index)
    {
        _table.Apply(Update(10, complete: true, "a"));

        NetworkException refusal = Assert.Throws<NetworkException>(
            () => _table.Apply(new() { Complete = true, Version = new() { Epoch = epoch, Index = index } }));

        Assert.Contains("has the newer version 1.10", refusal.Message, StringComparison.Ordinal);
        Assert.Equal(1, _table.Count);
    }

    [Fact]
    public void A_new_epoch_may_begin_with_a_lower_index()
    {
        _table.Apply(Update(10, complete: true, "a"));

        _table.Apply(new() { Complete = true, Version = new() { Epoch = 2, Index = 1 } });

        Assert.Equal(0, _table.Count);
    }

    [Fact]
    public void A_complete_table_changes_only_the_entries_that_differ_and_peers_keep_their_numbers()
    {
        _table.Apply(Update(1, complete: true, "a", "b"));

        List<(EndpointEntry? Old, EndpointEntry? New)> changes = _table.Apply(Update(2, complete: true, "b", "c"));

        Assert.Equal([("a", null), (null, "c")], changes.Select(c => (c.Old?.Key, c.New?.Key)));
    }

    [Fact]
    public void A_complete_table_may_keep_a_topic_and_change_it_with_a_block()
    {
        _table.Apply(new(Update(1, complete: true, "a", "b")) { Put = { new EndpointEntry { Key = "port", Port = new() } } });
        EndpointEntry added = Update(2, complete: false, new string('c', 100)).Put[0];
        var message = new EndpointUpdate(Update(2, complete: true))
        {
            KeptTopics = { Api.EndpointTopics.Nodes },
            Removed = { "a" },
            Blocks = { Api.EndpointBlocks.TryEncode([added]) },
        };

        List<(EndpointEntry? Old, EndpointEntry? New)> changes = _table.Apply(_table.Assemble(message)!);

        Assert.Equal([("a", null), ("port", null), (null, added.Key)], changes.Select(c => (c.Old?.Key, c.New?.Key)));
    }

    [Fact]
    public void The_parts_of_an_update_are_applied_together_and_an_interrupted_one_is_discarded()
    {
        Assert.Null(_table.Assemble(new(Update(1, complete: true, "lost")) { More = true }));
        Assert.Null(_table.Assemble(new(Update(2, complete: true, "a")) { More = true }));

        EndpointUpdate? whole = _table.Assemble(Update(2, complete: false, "b"));

        Assert.Equal(Update(2, complete: true, "a", "b"), whole);
    }

    [Fact]
    public void Five_thousand_peers_get_distinct_numbers_that_survive_a_restart()
    {
        var file = new TableFile(FilePath, "self");
        Save(file, Update(1, complete: true, [.. Enumerable.Range(0, 5000).Select(n => $"n{n}")]));
        Save(file, new(Update(2, complete: false, "late")) { Removed = { Enumerable.Range(0, 2500).Select(n => $"n{n}") } });

        Assert.Equal(2501, _table.Snapshot().Put.Select(e => e.Node.Number).Where(n => n >= Reserved.FirstPeer).Distinct().Count());
        Assert.Equal(_table.Snapshot().Put.OrderBy(e => e.Key), Loaded().Snapshot().Put.OrderBy(e => e.Key));
    }

    [Fact]
    public void The_file_stays_bounded_and_current()
    {
        var file = new TableFile(FilePath, "self");
        for (ulong index = 1; index <= 3000; index++)
        {
            Save(file, Update(index, complete: index == 1, new string('a', 100)));
        }

        Assert.InRange(new FileInfo(FilePath).Length, 1, 70_000);
        Assert.Equal(3000u, Loaded().Version!.Index);
    }

    [Fact]
    public void A_file_that_is_truncated_or_corrupt_anywhere_gives_an_earlier_table_or_none()
    {
        var file = new TableFile(FilePath, "self");
        Save(file, Update(1, complete: true, "a"));
        Save(file, Update(2, complete: false, "b"));
        byte[] intact = File.ReadAllBytes(FilePath);
        for (int at = 0; at < intact.Length; at++)
        {
            foreach (byte[] bytes in (byte[][])[intact[..at], [.. intact[..at], (byte)~intact[at], .. intact[(at + 1)..]]])
            {
                File.WriteAllBytes(FilePath, bytes);
                EndpointTable loaded = Loaded();
                Assert.Contains((loaded.Version?.Index ?? 0, loaded.Count), new[] { (0ul, 0), (1ul, 1) });
            }
        }
    }

    [Fact]
    public void The_file_of_another_node_is_ignored()
    {
        Save(new TableFile(FilePath, "earlier"), Update(1, complete: true, "a"));

        Assert.Null(Loaded().Version);
    }

    [Fact]
    public void A_file_that_cannot_be_updated_is_deleted_and_later_written_whole()
    {
        var file = new TableFile(FilePath, "self");
        Save(file, Update(1, complete: true, "a"));
        File.Delete(FilePath);
        File.CreateSymbolicLink(FilePath, "/dev/full");

        Assert.Throws<IOException>(() => Save(file, Update(2, complete: false, "b")));
        Assert.Empty(_directory.EnumerateFileSystemInfos());

        Save(file, Update(3, complete: false, "c"));
        Assert.Equal(3, Loaded().Count);
    }

    private static EndpointUpdate Update(ulong index, bool complete, params string[] nodes) => new()
    {
        Version = new() { Epoch = 1, Index = index },
        Complete = complete,
        Put = { nodes.Select(id => new EndpointEntry { Key = id, Node = new() { NodeId = id } }) },
    };

    private void Save(TableFile file, EndpointUpdate update)
    {
        _table.Apply(update);
        file.Save(_table, update);
    }

    private EndpointTable Loaded()
    {
        var table = new EndpointTable("self");
        new TableFile(FilePath, "self").Load().ForEach(update => table.Apply(update));
        return table;
    }
}
