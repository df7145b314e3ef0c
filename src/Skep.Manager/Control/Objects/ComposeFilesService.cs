using System.Text;
using Grpc.Core;
using Skep.Api;
using Skep.Compose.Translation;
using Skep.Specs.Stacks;
using Skep.V1;

namespace Skep.Manager.Control;

/// <summary>Translates pasted compose files, one at a time, so that they take at most one core and one file's memory.</summary>
public sealed class ComposeFilesService : ComposeFiles.ComposeFilesBase, IDisposable
{
    // The console checks these two before it sends a file (web/console/stacks/review.ts).
    internal const int MaxTextBytes = 1024 * 1024;
    internal const int MaxVariablesBytes = 256 * 1024;
    internal const int MaxProfiles = 100;
    internal const int MaxNameBytes = 256;
    internal const int MaxCalls = 16;

    // Aliases and variables can make a stack larger than its file. Stacks/Deploy would not accept a larger one.
    internal const int MaxResponseBytes = 4 * 1024 * 1024;

    private readonly Func<TranslateComposeRequest, TranslateComposeResponse> _translate;
    private readonly SemaphoreSlim _turn = new(1);
    private int _calls;

    public ComposeFilesService()
        : this(PastedFile.Translate)
    {
    }

    internal ComposeFilesService(Func<TranslateComposeRequest, TranslateComposeResponse> translate) => _translate = translate;

    /// <inheritdoc/>
    public override async Task<TranslateComposeResponse> Translate(TranslateComposeRequest request, ServerCallContext context)
    {
        Check(request);
        try
        {
            if (Interlocked.Increment(ref _calls) > MaxCalls)
            {
                throw new RpcException(new(StatusCode.ResourceExhausted, $"{MaxCalls} compose files are waiting to be read: try again"));
            }
            TranslateComposeResponse response = await TranslateInTurnAsync(request, context.CancellationToken);
            if (response.Source is not null && response.CalculateSize() > StackLimits.MaxBytes)
            {
                response.Source = null;
                response.Problems.Add(new ComposeProblem { Message = "the stack is too large to keep its files for export and editing" });
            }
            return response.CalculateSize() <= MaxResponseBytes
                ? response
                : throw Refusal.Invalid(
                    $"with its aliases and variables expanded, the file exceeds the limit of {ByteSizes.Format(MaxResponseBytes)}: "
                    + "split it into several stacks");
        }
        finally
        {
            Interlocked.Decrement(ref _calls);
        }
    }

    public void Dispose() => _turn.Dispose();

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

    private async Task<TranslateComposeResponse> TranslateInTurnAsync(TranslateComposeRequest request, CancellationToken ct)
    {
        await _turn.WaitAsync(ct);
        try
        {
            // Handlers run on the sockets' threads, which must not block. A translation that has started keeps its turn until it ends,
            // even if the caller leaves; the reader's limits bound that time.
            return await Task.Run(() => _translate(request), ct);
        }
        finally
        {
            _turn.Release();
        }
    }
}
