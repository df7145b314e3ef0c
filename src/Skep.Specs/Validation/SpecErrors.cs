using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Skep.Api;
using Skep.V1;

namespace Skep.Specs.Validation;

/// <summary>Collects the errors of one spec, each with the path of its field, in the order in which SwarmKit checks them.</summary>
public sealed class SpecErrors
{
    private readonly List<SpecProblem> _found;
    private readonly string _path;

    /// <summary>Starts without errors, at the root of a spec.</summary>
    public SpecErrors() => (_found, _path) = ([], "");

    private SpecErrors(List<SpecProblem> found, string path) => (_found, _path) = (found, path);

    /// <summary>The errors of the whole spec; at most <see cref="PlanLimits.MaxProblems"/>.</summary>
    public IReadOnlyList<SpecProblem> All => _found;

    /// <summary>A collector for a nested field that adds to the same list.</summary>
    public SpecErrors At(string field) => new(_found, PathOf(field));

    /// <summary>The items of a repeated field, each with its collector. It stops when the list of errors is full.</summary>
    public IEnumerable<(T Item, SpecErrors Errors)> Each<T>(string field, IEnumerable<T>? items) =>
        (items ?? []).TakeWhile(_ => _found.Count < PlanLimits.MaxProblems).Select((item, index) => (item, At($"{field}[{index}]")));

    /// <summary>Adds an error. With an empty field, it is about this collector's own path.</summary>
    public void Add(string field, string message, StatusCode code = StatusCode.InvalidArgument)
    {
        if (_found.Count < PlanLimits.MaxProblems)
        {
            _found.Add(new() { Field = PathOf(field), Message = message, Code = (uint)code });
        }
    }

    /// <summary>Adds the error of a reference to an object that does not exist.</summary>
    public void AddMissing(string field, string message)
    {
        if (_found.Count < PlanLimits.MaxProblems)
        {
            Add(field, message);
            _found[^1].IsMissingReference = true;
        }
    }

    /// <summary>Adds an error if a condition holds, and returns the condition.</summary>
    public bool AddIf(bool isWrong, string field, string message, StatusCode code = StatusCode.InvalidArgument)
    {
        if (isWrong)
        {
            Add(field, message, code);
        }
        return isWrong;
    }

    /// <summary>Rejects an enum value that only newer clients know, because this build could not act on it.</summary>
    public void CheckKnown<T>(T value, string field, string subject)
        where T : struct, System.Enum =>
        AddIf(!System.Enum.IsDefined(value), field, $"{subject}: {value} is not a value this manager knows");

    /// <summary>A duration in nanoseconds; null if it is missing or invalid.</summary>
    public long? Nanoseconds(Duration? duration, string field, string subject) => duration is null || AddIf(
        duration.Seconds is < -(long.MaxValue / 1_000_000_000) or > long.MaxValue / 1_000_000_000
        || duration.Nanos is < -999_999_999 or > 999_999_999 || Math.Sign(duration.Seconds) * Math.Sign(duration.Nanos) < 0,
        field,
        $"{subject}: {duration.Seconds} seconds and {duration.Nanos} nanoseconds are not a duration")
        ? null
        : GoDuration.ToNanoseconds(duration);

    /// <summary>Rejects a negative duration.</summary>
    public void CheckNotNegative(Duration? duration, string field, string subject) =>
        AddIf(Nanoseconds(duration, field, subject) < 0, field, $"{subject} cannot be negative");

    /// <summary>Fails a gRPC call as SwarmKit would: with the first error.</summary>
    /// <exception cref="RpcException">There is an error.</exception>
    public void ThrowFirst()
    {
        if (_found is [var first, ..])
        {
            throw new RpcException(new((StatusCode)first.Code, first.Message));
        }
    }

    internal bool IsMissing([System.Diagnostics.CodeAnalysis.NotNullWhen(false)] object? spec) =>
        AddIf(spec is null, "", "invalid argument");

    private string PathOf(string field) => _path.Length == 0 || field.Length == 0 ? _path + field : $"{_path}.{field}";
}
