using System.Text;
using Skep.Coordination.Tree;

namespace Skep.Coordination.Tests;

public sealed class Blobs_of_nodes
{
    private readonly NodePages _nodes = new();
    private readonly Dictionary<int, (string Name, string? Data)> _model = [];
    private long _liveBytes;

    [Theory]
    [InlineData(1, 200)]
    [InlineData(2, 3_000)]
    [InlineData(3, 40_000)]
    [Slow]
    public void What_nodes_have_stays_theirs_whatever_is_written_freed_and_taken_back(int seed, int longest)
    {
        var random = new Random(seed);
        List<(Node[][] Pages, byte[]?[] Slabs, Dictionary<int, (string, string?)> Model)> captured = [];
        for (int step = 0; step < 60_000; step++)
        {
            _nodes.Blobs.Clean(_nodes);
            int id = _model.Count > 0 ? _model.Keys.ElementAt(random.Next(Math.Min(_model.Count, 50))) : 0;
            switch (random.Next(_model.Count < 300 ? 4 : 8))
            {
                case 0 or 1:
                    Add(random, longest);
                    break;
                case 2 when id != 0:
                    Remove(id);
                    break;
                case 3 when id != 0 && random.Next(3) == 0:
                    ReplaceAndTakeBack(id, random, longest);
                    break;
                default:
                    if (id != 0)
                    {
                        Replace(id, random, longest);
                    }
                    break;
            }
            if (step % 7_001 == 0)
            {
                (Node[][] pages, byte[]?[] slabs) = _nodes.Capture();
                captured.Add((pages, slabs, new(_model)));
            }
            if (step % 1_001 == 0)
            {
                CheckAll();
            }
        }
        CheckAll();
        foreach ((Node[][] pages, byte[]?[] slabs, Dictionary<int, (string, string?)> model) in captured)
        {
            foreach ((int id, (string, string?) expected) in model)
            {
                Node node = pages[id / NodePages.PageNodes][id % NodePages.PageNodes];
                ReadOnlyMemory<byte> blob = Blobs.Read(slabs[node.Blob.Slab]!, node.Blob.Offset);
                Assert.Equal(expected, (Text(node.NameIn(blob).Span), node.DataIn(blob) is { } data ? Text(data.Span) : null));
            }
        }
    }

    [Fact]
    public void Slabs_that_are_dead_altogether_are_written_to_again()
    {
        int id = _nodes.Allocate();
        _nodes.SetBlob(id, "name"u8, new byte[1000]);
        long max = 0;
        for (int i = 0; i < 100_000; i++)
        {
            _nodes.Blobs.Clean(_nodes);
            BlobPlace old = _nodes[id].Blob;
            _nodes.SetBlob(id, "name"u8, new byte[1000]);
            _nodes.Blobs.Release(old);
            max = Math.Max(max, _nodes.Blobs.SizeBytes);
        }
        Assert.InRange(max, Blobs.SlabSizeBytes, 3 * Blobs.SlabSizeBytes);
    }

    private void CheckAll()
    {
        foreach ((int id, (string name, string? data)) in _model)
        {
            Assert.Equal(name, Text(_nodes.NameOf(id)));
            Assert.Equal(data, _nodes.DataOf(id) is { } held ? Text(held.Span) : null);
            Assert.Equal(name.Length + (data?.Length ?? 0), _nodes.SizeOf(id));
        }
        // At most half is dead, of what is walked now and what is written now the rest, and large ones have slabs of their own.
        Assert.InRange(_nodes.Blobs.SizeBytes, _liveBytes, (2 * _liveBytes) + (8 * Blobs.SlabSizeBytes));
    }

    private void Add(Random random, int longest)
    {
        int id = _nodes.Allocate();
        Put(id, $"n{random.Next(1_000_000)}", Data(random, longest));
    }

    private void Put(int id, string name, string? data)
    {
        _nodes.SetBlob(id, Encoding.ASCII.GetBytes(name), data is null ? default(ReadOnlyMemory<byte>?) : Encoding.ASCII.GetBytes(data));
        _model[id] = (name, data);
        _liveBytes += name.Length + (data?.Length ?? 0);
    }

    private void Remove(int id)
    {
        (string name, string? data) = _model[id];
        _model.Remove(id);
        _liveBytes -= name.Length + (data?.Length ?? 0);
        _nodes.Blobs.Release(_nodes[id].Blob);
        _nodes.Release(id);
    }

    private void Replace(int id, Random random, int longest)
    {
        (string name, string? data) = _model[id];
        _liveBytes -= name.Length + (data?.Length ?? 0);
        BlobPlace old = _nodes[id].Blob;
        Put(id, name, Data(random, longest));
        _nodes.Blobs.Release(old);
    }

    private void ReplaceAndTakeBack(int id, Random random, int longest)
    {
        (Node before, (string Name, string? Data) had, long live) = (_nodes[id], _model[id], _liveBytes);
        Replace(id, random, longest);
        _nodes.Blobs.Release(_nodes[id].Blob);
        _nodes.Blobs.TakeBack(before.Blob);
        ref Node node = ref _nodes.Write(id);
        (node.Blob, node.NameLength) = (before.Blob, before.NameLength);
        (_model[id], _liveBytes) = (had, live);
    }

    private static string? Data(Random random, int longest) =>
        random.Next(10) == 0 ? null : new string((char)('a' + random.Next(26)), random.Next(random.Next(4) == 0 ? longest : 150));

    private static string Text(ReadOnlySpan<byte> bytes) => Encoding.ASCII.GetString(bytes);
}
