using CsCheck;
using Skep.Raft.Log;

namespace Skep.Raft.Tests.Log;

public sealed class PlaceQueueTests
{
    private const int EntriesOfSegment = 3_000;

    [Fact]
    public void It_matches_a_list_that_is_trimmed_at_both_ends() =>
        Gen.Select(Gen.Int[0, 2], Gen.Int[0, 10_000]).Array[1, 12].ForAll(static steps =>
        {
            var queue = new PlaceQueue();
            var list = new List<Place>();
            var segments = Enumerable.Range(1, 60)
                .Select(static i => new Segment(null!, "", new FileHeader(FileKind.Segment, (ulong)i, 0, 0, [], []), [])).ToList();
            int added = 0;
            foreach ((int what, int amount) in steps)
            {
                switch (what)
                {
                    case 0:
                        // Some share a frame with those before them.
                        for (int i = 0; i < amount; i++, added++)
                        {
                            var place = new Place(1, segments[added / EntriesOfSegment], added / 10 * (added % 100 < 50 ? 1 : 10), 8);
                            queue.Add(place);
                            list.Add(place);
                        }

                        break;
                    case 1:
                        ulong upTo = list.Count == 0 ? 0 : list[amount % list.Count].Segment.Sequence - 1;
                        Assert.Equal(list.RemoveAll(p => p.Segment.Sequence <= upTo), queue.RemoveSegments(upTo));
                        break;
                    default:
                        int kept = list.Count == 0 ? 0 : amount % (list.Count + 1);
                        queue.Keep(kept);
                        list.RemoveRange(kept, list.Count - kept);
                        break;
                }

                // One behind the other from either end, as the log asks.
                Assert.Equal(list.Count, queue.Count);
                Assert.Equal(-1, Enumerable.Range(0, list.Count).FirstOrDefault(i => queue[i] != list[i], -1));
                Assert.Equal(-1, Enumerable.Range(1, list.Count).FirstOrDefault(i => queue[^i] != list[^i], -1));
            }
        });
}
