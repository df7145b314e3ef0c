using System.Globalization;
using Google.Protobuf.WellKnownTypes;
using Skep.Store;
using Skep.V1;

namespace Skep.WebConsole.Auditing;

/// <summary>The newest entries of the audit list, as a ring in the store.</summary>
internal static class AuditLog
{
    public const int MaxEntries = 10_000;

    private const string Newest = "newest";

    private static readonly StoredKind<AuditEntry> Entries = new("skep.audit.v1", AuditEntry.Parser);

    /// <summary>The number of the newest entry; 0 in a cluster that has never had a console.</summary>
    public static ulong Last(IStoreView view) => Entries.Find(view, Newest)?.Number ?? 0;

    /// <summary>An entry; null once a newer one has taken its place.</summary>
    public static AuditEntry? Find(IStoreView view, ulong number) =>
        Entries.Find(view, KeyOf(number)) is { } entry && entry.Number == number ? entry : null;

    /// <summary>Adds an entry, and returns it as it is stored.</summary>
    public static AuditEntry Add(WriteTransaction tx, AuditEntry given, DateTimeOffset now)
    {
        var entry = new AuditEntry
        {
            Number = Last(tx) + 1,
            Time = Timestamp.FromDateTimeOffset(now),
            Who = ConsoleLog.Printable(given.Who),
            Address = ConsoleLog.Printable(given.Address),
            Method = ConsoleLog.Printable(given.Method),
            Target = ConsoleLog.Printable(given.Target),
            TargetId = ConsoleLog.Printable(given.TargetId),
            Detail = ConsoleLog.Printable(given.Detail),
        };
        Entries.Put(tx, KeyOf(entry.Number), entry);
        Entries.Put(tx, Newest, new AuditEntry { Number = entry.Number });
        return entry;
    }

    /// <summary>Notes why the change of an entry failed.</summary>
    public static AuditEntry NoteError(WriteTransaction tx, ulong number, string error)
    {
        AuditEntry entry = Find(tx, number) ?? throw Refusal.Invalid($"the audit list has no entry {number}");
        entry.Error = ConsoleLog.Printable(error);
        Entries.Put(tx, KeyOf(number), entry);
        return entry;
    }

    private static string KeyOf(ulong number) => (number % MaxEntries).ToString(CultureInfo.InvariantCulture);
}
