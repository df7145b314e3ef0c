using Grpc.Core;
using Skep.Specs.Editing;
using Skep.V1;

namespace Skep.Manager.Control;

/// <summary>Serves the console's editor. It uses no state, so any manager responds.</summary>
public sealed class SpecEditorService : SpecEditor.SpecEditorBase
{
    /// <inheritdoc/>
    public override Task<TranslateResponse> Translate(TranslateRequest request, ServerCallContext context) =>
        Task.FromResult(SpecTranslator.Translate(request));
}
