using Grpc.Core;
using Microsoft.Extensions.Logging;
using Skep.Api;
using Skep.Store;
using Skep.V1;

namespace Skep.Access.Auditing;

/// <summary>Keeps and shows who changed what.</summary>
/// <param name="store">Holds the newest entries.</param>
/// <param name="logger">Gets each entry too, for those who keep them longer.</param>
public sealed class AuditService(ClusterStore store, TimeProvider time, ILogger<AuditService> logger) : Audit.AuditBase
{
    /// <summary>Audits the calls that this manager serves.</summary>
    internal AuditedCall Audited => new(RecordAsync, logger);

    public override Task<ListAuditResponse> List(ListAuditRequest request, ServerCallContext context)
    {
        var paging = new Paging(request.Search, request.Offset, request.Limit);
        ulong last = store.Read(AuditLog.Last);
        List<ulong> numbers = [.. Enumerable.Range(0, (int)Math.Min(last, AuditLog.MaxEntries)).Select(age => last - (ulong)age)];
        if (!paging.MatchesAll)
        {
            numbers.RemoveAll(n => Find(n) is not { } entry || !paging.Matches(entry.Who, entry.Method, entry.Target, entry.TargetId));
        }
        return Task.FromResult(new ListAuditResponse
        {
            Entries = { paging.Page(numbers).Select(Find).OfType<AuditEntry>() },
            Total = (uint)numbers.Count,
        });
    }

    public override Task<AuditEntry> Record(AuditEntry request, ServerCallContext context) => RecordAsync(request);

    internal Task<AuditEntry> RecordAsync(AuditEntry entry) => WriteAsync(_ => entry);

    /// <summary>Records an entry, or only logs it if the disk is full.</summary>
    internal async Task<AuditEntry?> RecordUnlessFullAsync(AuditEntry entry)
    {
        try
        {
            return await RecordAsync(entry);
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.ResourceExhausted)
        {
            logger.AuditNotStored(LogText.Printable($"{entry.Who} {entry.Method} {entry.Target} {entry.Detail}"), e.Status.Detail);
            return null;
        }
    }

    /// <summary>Commits a change together with the entry that it returns.</summary>
    internal async Task<AuditEntry> WriteAsync(Func<WriteTransaction, AuditEntry> change)
    {
        AuditEntry stored = null!;
        await store.WriteAsync(tx =>
        {
            AuditEntry entry = change(tx);
            stored = entry.Number == 0 ? AuditLog.Add(tx, entry, time.GetUtcNow()) : AuditLog.NoteError(tx, entry.Number, entry.Error);
        });
        logger.Audited(stored.Number, stored.Who, stored.Method, stored.Target, stored.Error);
        return stored;
    }

    // One read for each entry, so that a search does not hold up the store's writer.
    private AuditEntry? Find(ulong number) => store.Read(view => AuditLog.Find(view, number));
}
