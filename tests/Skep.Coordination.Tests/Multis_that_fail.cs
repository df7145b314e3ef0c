using Skep.Coordination.Tree;
using Skep.Jute;
using static Skep.Coordination.Tests.Trees;

namespace Skep.Coordination.Tests;

public sealed class Multis_that_fail
{
    [Theory]
    [InlineData(1, 100)]
    [InlineData(2, 5_000)]
    [InlineData(3, 60_000)]
    [Slow]
    public void Leave_nothing_behind_and_take_nothing_along_while_what_is_freed_is_won_back(int seed, int longest)
    {
        var random = new Random(seed);
        var t = new Trees();
        t.Do(Create("/a"));
        t.Do(Create("/b"));
        for (int step = 0; step < 1_000; step++)
        {
            (string before, long sizeBytes, int count) = (Seen(t.Tree), t.Tree.SizeBytes, t.Tree.Count);
            MultiOp[] ops = [.. Enumerable.Range(0, random.Next(1, 7)).Select(_ => Any(random, longest))];
            bool failed = t.All(random.Next(3) == 0 ? [.. ops, Check("/nowhere", 0)] : ops).Results[^1].Type == OpCode.Error;
            if (failed)
            {
                Assert.Equal((before, sizeBytes, count), (Seen(t.Tree), t.Tree.SizeBytes, t.Tree.Count));
            }
            if (step % 200 == 0)
            {
                var saved = new MemoryStream();
                t.Tree.Capture().WriteTo(saved);
                saved.Position = 0;
                ZnodeTree loaded = TreeSnapshot.Read(saved);
                Assert.Equal((Seen(t.Tree), t.Tree.SizeBytes, t.Tree.Count), (Seen(loaded), loaded.SizeBytes, loaded.Count));
            }
        }
    }

    private static MultiOp Any(Random random, int longest)
    {
        string path = $"/{(char)('a' + random.Next(2))}/{random.Next(12)}";
        return random.Next(6) switch
        {
            0 or 1 => Create(path, data: Data(random, longest)),
            2 => Delete(path),
            _ => Set(path, Data(random, longest)),
        };
    }

    private static string Data(Random random, int longest) =>
        new((char)('a' + random.Next(26)), random.Next(random.Next(5) == 0 ? longest : 200));
}
