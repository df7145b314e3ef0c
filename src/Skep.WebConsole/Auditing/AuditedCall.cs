using Grpc.Core;
using Skep.V1;

namespace Skep.WebConsole.Auditing;

/// <summary>Writes a call's entry before the call, so that no crash leaves a change without one.</summary>
internal static class AuditedCall
{
    /// <summary>The header of a call whose entry the bridge has written.</summary>
    public const string Header = "skep-audited";

    /// <summary>Whom the list names for calls that did not come through the console.</summary>
    public const string ControlSocket = "(control socket)";

    public static async Task<T> RunAsync<T>(AuditEntry entry, Func<AuditEntry, Task<AuditEntry>> record, Func<Task<T>> call)
    {
        Task<T> answer = null!;
        await RunAsync(entry, record, Task () => answer = call());
        return await answer;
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
            // The caller needs the call's error, even where the list cannot take it.
            Task noting = record(new AuditEntry { Number = stored.Number, Error = e.Status.Detail });
            await noting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw;
        }
    }
}
