using Docker.Swarmkit.V1;
using Grpc.Core;

namespace Skep.Api;

/// <summary>The field <c>any_label</c> of a request: only objects with one of these labels may appear in the response.</summary>
public sealed class LabelScope
{
    /// <summary>The maximum number of labels in a request.</summary>
    public const int MaxLabels = 100;

    private readonly (string Key, string Value)[] _labels;

    /// <summary>Reads labels of the form KEY=VALUE. Without any, all objects are allowed.</summary>
    /// <exception cref="RpcException">There are too many labels, or one has another form.</exception>
    public LabelScope(IReadOnlyCollection<string> anyLabel)
    {
        _labels = anyLabel.Count <= MaxLabels
            ? [.. anyLabel.Select(Parse)]
            : throw Invalid($"any_label has {anyLabel.Count} labels; at most {MaxLabels} are allowed");
    }

    /// <summary>Whether the request specifies no label.</summary>
    public bool AllowsAll => _labels.Length == 0;

    /// <summary>Whether an object may appear. Null means a removed object, which has no labels.</summary>
    public bool Allows(Annotations? annotations)
    {
        foreach ((string key, string value) in _labels)
        {
            if (annotations is not null && annotations.Labels.TryGetValue(key, out string? given) && given == value)
            {
                return true;
            }
        }
        return AllowsAll;
    }

    private static (string Key, string Value) Parse(string label, int index) => label.Split('=', 2) is [{ Length: > 0 } key, var value]
        ? (key, value)
        : throw Invalid($"label {index + 1} of any_label must have the form KEY=VALUE, such as team=shop");

    private static RpcException Invalid(string words) => new(new Status(StatusCode.InvalidArgument, words));
}
