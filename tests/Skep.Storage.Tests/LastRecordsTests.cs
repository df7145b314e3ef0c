using Skep.Storage.Restic;

namespace Skep.Storage.Tests;

public sealed class LastRecordsTests
{
    [Fact]
    public void A_snapshot_is_not_kept_once_a_later_one_has_records_of_its_topics_again() =>
        Assert.Empty(LastRecords.Find([Snapshot("1", "orders"), Snapshot("2"), Snapshot("3", "orders")]));

    [Fact]
    public void Only_the_latest_snapshots_are_kept_for_their_topics()
    {
        List<string> kept = LastRecords.Find([.. Enumerable.Range(1, 100).Select(static day => Snapshot($"{day}", $"clicks-{day}"))]);

        Assert.Equal((LastRecords.MaxSnapshots, "99"), (kept.Count, kept[0]));
    }

    private static (string, string) Snapshot(string id, params string[] topics) => (id, LastRecords.DigestOf(topics));
}
