using Grpc.Core;
using Microsoft.Extensions.Logging;
using Skep.V1;

namespace Skep.Access.Auditing;

/// <summary>Writes a call's entry before the call, so that no crash leaves a change without one.</summary>
/// <param name="record">Stores an entry, or the error of one that is stored.</param>
internal sealed class AuditedCall(Func<AuditEntry, Task<AuditEntry>> record, ILogger logger)
{
    public async Task<T> RunAsync<T>(AuditEntry entry, Func<Task<T>> call)
    {
        Task<T> response = null!;
        await RunAsync(entry, Task () => response = call());
        return await response;
    }

    public async Task RunAsync(AuditEntry entry, Func<Task> call)
    {
        AuditEntry stored = await record(entry);
        try
        {
            await call();
        }
        catch (RpcException e)
        {
            await NoteErrorAsync(stored, e);
            throw;
        }
    }

    // The caller needs the call's error, even if the audit log cannot store it.
    public async Task NoteErrorAsync(AuditEntry stored, RpcException error)
    {
        string text = AuditText.Redact(error.Status.Detail);
        try
        {
            await record(new AuditEntry { Number = stored.Number, Error = text });
        }
        catch (Exception e)
        {
            string reason = e is RpcException refusal ? refusal.Status.Detail : e.Message;
            logger.AuditNotStored(LogText.Printable($"entry {stored.Number} failed: {text}"), reason);
        }
    }
}
