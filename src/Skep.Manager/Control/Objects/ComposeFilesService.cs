using System.Text;
using Grpc.Core;
using Skep.Api;
using Skep.Compose.Translation;
using Skep.Specs.Stacks;
using Skep.V1;

namespace Skep.Manager.Control;

/// <summary>Translates pasted compose files.</summary>
public sealed class ComposeFilesService : ComposeFiles.ComposeFilesBase
{
    // The console checks these two before it sends a file (web/console/stacks/review.ts).
    internal const int MaxTextBytes = 1024 * 1024;
    internal const int MaxVariablesBytes = 256 * 1024;
    internal const int MaxProfiles = 100;
    internal const int MaxNameBytes = 256;

    // Aliases and variables can make a stack larger than its file. Stacks/Deploy would not accept a larger one.
    internal const int MaxResponseBytes = 4 * 1024 * 1024;

    private readonly Func<TranslateComposeRequest, TranslateComposeResponse> _translate;
    private readonly ComposeTurns _turns = new();

    public ComposeFilesService()
        : this(PastedFile.Translate)
    {
    }

    internal ComposeFilesService(Func<TranslateComposeRequest, TranslateComposeResponse> translate) => _translate = translate;

    /// <inheritdoc/>
    public override async Task<TranslateComposeResponse> Translate(TranslateComposeRequest request, ServerCallContext context)
    {
        Check(request);
        TranslateComposeResponse response = await _turns.RunAsync(() => _translate(request), context.CancellationToken);
        if (response.Source is not null && response.CalculateSize() > StackLimits.MaxBytes)
        {
            response.Source = null;
            response.Problems.Add(new ComposeProblem { Message = "the stack is too large to keep its files for export and editing" });
        }
        return response.CalculateSize() <= MaxResponseBytes ? response : throw Refusal.Invalid(
            $"with its aliases and variables expanded, the file exceeds the limit of {ByteSizes.Format(MaxResponseBytes)}: "
            + "split it into several stacks");
    }

    private static void Check(TranslateComposeRequest request)
    {
        CheckSize("the compose file", request.Text, MaxTextBytes);
        CheckSize("the text of the variables", request.Variables, MaxVariablesBytes);
        CheckSize("the stack's name", request.Name, MaxNameBytes);
        if (request.Edited is { } edited && SourceRules.WhyInvalid(edited) is { } invalid)
        {
            throw Refusal.Invalid($"the edited source is invalid: {invalid}");
        }
        if (request.Profiles.Count > MaxProfiles)
        {
            throw Refusal.Invalid($"the request has {request.Profiles.Count} profiles: expected at most {MaxProfiles}");
        }
        foreach (string profile in request.Profiles)
        {
            CheckSize("a profile's name", profile, MaxNameBytes);
        }
    }

    private static void CheckSize(string what, string text, int maxBytes)
    {
        if (Encoding.UTF8.GetByteCount(text) is var size && size > maxBytes)
        {
            throw Refusal.Invalid($"{what} has {size} bytes: expected at most {maxBytes}");
        }
    }
}
