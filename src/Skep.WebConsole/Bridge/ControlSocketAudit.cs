using Google.Protobuf;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Skep.Store;
using Skep.V1;
using Skep.WebConsole.Auditing;
using Skep.WebConsole.Rules;

namespace Skep.WebConsole.Bridge;

/// <summary>
/// Writes the changes that do not come through the bridge to the audit list. A cluster that has never had a console has no such list,
/// and is spared the second write.
/// </summary>
/// <param name="audit">The list.</param>
public sealed class ControlSocketAudit(ClusterStore store, AuditService audit) : Interceptor
{
    public override Task<TResponse> UnaryServerHandler<TRequest, TResponse>(
        TRequest request, ServerCallContext context, UnaryServerMethod<TRequest, TResponse> continuation) =>
        EntryOf((IMessage)request, context) is { } entry
            ? AuditedCall.RunAsync(entry, audit.RecordAsync, () => continuation(request, context))
            : continuation(request, context);

    private AuditEntry? EntryOf(IMessage request, ServerCallContext context)
    {
        if (store.Read(AuditLog.Last) == 0 || context.RequestHeaders.Get(AuditedCall.Header) is not null)
        {
            return null;
        }
        ApiMethod method = ApiMethods.Get(context.Method[(context.Method.LastIndexOf('.') + 1)..]);
        return method.Rule.IsAudited
            ? store.Read(view => AuditWords.Describe(AuditedCall.ControlSocket, "", method.Name, request, view))
            : null;
    }
}
