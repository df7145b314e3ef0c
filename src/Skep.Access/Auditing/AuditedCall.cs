using Grpc.Core;
using Skep.V1;

namespace Skep.Access.Auditing;

/// <summary>Writes a call's entry before the call, so that no crash leaves a change without one.</summary>
internal static class AuditedCall
{
    public static async Task<T> RunAsync<T>(AuditEntry entry, Func<AuditEntry, Task<AuditEntry>> record, Func<Task<T>> call)
    {
        Task<T> response = null!;
        await RunAsync(entry, record, Task () => response = call());
        return await response;
    }

    public static async Task RunAsync(AuditEntry entry, Func<AuditEntry, Task<AuditEntry>> record, Func<Task> call)
    {
        AuditEntry stored = await record(entry);
        try
        {
            await call();
        }
        catch (RpcException e)
        {
            await NoteErrorAsync(stored, e, record);
            throw;
        }
    }

    // The caller needs the call's error, even if the audit log cannot store it.
    public static async Task NoteErrorAsync(AuditEntry stored, RpcException error, Func<AuditEntry, Task<AuditEntry>> record)
    {
        Task noting = record(new AuditEntry { Number = stored.Number, Error = AuditText.Redact(error.Status.Detail) });
        await noting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
