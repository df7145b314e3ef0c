using System.Globalization;
using Google.Protobuf.WellKnownTypes;
using Skep.Store;
using Skep.V1;

namespace Skep.Access.Auditing;

/// <summary>The newest entries of the audit log, as a ring buffer in the store.</summary>
internal static class AuditLog
{
    public const int MaxEntries = 10_000;

    private const string Newest = "newest";
    private const int RepeatWindowEntries = 16;

    private static readonly TimeSpan RepeatWindow = TimeSpan.FromMinutes(1);
    private static readonly StoredKind<AuditEntry> Entries = new("skep.audit.v1", AuditEntry.Parser);

    /// <summary>The number of the newest entry; 0 in a cluster that has never had a console.</summary>
    public static ulong Last(IStoreView view) => Entries.Find(view, Newest)?.Number ?? 0;

    /// <summary>An entry; null once a newer one has taken its place.</summary>
    public static AuditEntry? Find(IStoreView view, ulong number) =>
        Entries.Find(view, KeyOf(number)) is { } entry && entry.Number == number ? entry : null;

    /// <summary>Whether one of the newest entries has the same content, is recent, and did not fail.</summary>
    public static bool Repeats(IStoreView view, AuditEntry entry, DateTimeOffset now) =>
        Enumerable.Range(0, RepeatWindowEntries).Select(age => Find(view, Last(view) - (ulong)age)).Any(e =>
            e is { Error: "" } && now - e.Time.ToDateTimeOffset() < RepeatWindow
            && (e.Who, e.Method, e.TargetId, e.Detail) == (entry.Who, entry.Method, entry.TargetId, entry.Detail));

    /// <summary>Adds an entry, and returns it as it is stored.</summary>
    public static AuditEntry Add(WriteTransaction tx, AuditEntry given, DateTimeOffset now)
    {
        var entry = new AuditEntry
        {
            Number = Last(tx) + 1,
            Time = Timestamp.FromDateTimeOffset(now),
            Who = LogText.Printable(given.Who),
            Address = LogText.Printable(given.Address),
            Method = LogText.Printable(given.Method),
            Target = LogText.Printable(given.Target),
            TargetId = LogText.Printable(given.TargetId),
            Detail = LogText.Printable(given.Detail),
        };
        Entries.Put(tx, KeyOf(entry.Number), entry);
        Entries.Put(tx, Newest, new AuditEntry { Number = entry.Number });
        return entry;
    }

    /// <summary>Notes why the change of an entry failed.</summary>
    public static AuditEntry NoteError(WriteTransaction tx, ulong number, string error)
    {
        AuditEntry entry = Find(tx, number) ?? throw Refusal.Invalid($"the audit log has no entry {number}");
        entry.Error = LogText.Printable(AuditText.Redact(error));
        Entries.Put(tx, KeyOf(number), entry);
        return entry;
    }

    private static string KeyOf(ulong number) => (number % MaxEntries).ToString(CultureInfo.InvariantCulture);
}
