using System.Collections;
using System.Globalization;
using Docker.Swarmkit.V1;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Google.Protobuf.WellKnownTypes;
using Skep.Api;
using Skep.V1;

namespace Skep.Specs;

/// <summary>Computes the diff of two specs, and hides values that may be confidential. Pure.</summary>
public sealed class SpecChanges
{
    private const string Hidden = "(hidden)";
    private const int MaxTextChars = 200;

    // Users put passwords into variables, command lines, health checks and the options of drivers.
    private static readonly string[] Confidential = ["env", "command", "args", "test", "options", "pull_options", "payload"];

    // By path. A default value is compared as null, since it means the same as no value.
    private readonly Dictionary<string, (object? Compared, string? Shown)> _values = new(StringComparer.Ordinal);

    private readonly string[] _hidden;

    private SpecChanges(IMessage? spec, bool withValues)
    {
        _hidden = withValues ? ["pull_options", "payload"] : Confidential;
        AddFields("", spec, isHidden: false);
    }

    /// <summary>The fields that differ, in the order of their paths.</summary>
    /// <param name="withValues">Whether to show all that the JSON of the specs shows.</param>
    public static List<FieldChange> Between(IMessage? before, IMessage? after, bool withValues = false)
    {
        (SpecChanges old, SpecChanges now) = (new(before, withValues), new(after, withValues));
        return
        [
            .. old._values.Keys.Union(now._values.Keys, StringComparer.Ordinal)
                .Where(path => !Equals(old._values.GetValueOrDefault(path).Compared, now._values.GetValueOrDefault(path).Compared))
                .Order(StringComparer.Ordinal)
                .Select(path => new FieldChange { Field = Cut(path), From = old.Shown(path), To = now.Shown(path) }),
        ];
    }

    /// <summary>Shortens a text from users or agents, between two characters.</summary>
    public static string Cut(string text) => text.Length <= MaxTextChars
        ? text
        : string.Concat(text.AsSpan(0, char.IsLowSurrogate(text[MaxTextChars]) ? MaxTextChars - 1 : MaxTextChars), "…");

    private string Shown(string path) => Cut(_values.GetValueOrDefault(path).Shown ?? "");

    private void AddFields(string prefix, IMessage? message, bool isHidden)
    {
        foreach (FieldDescriptor field in message?.Descriptor.Fields.InDeclarationOrder() ?? [])
        {
            object? value = field.Accessor.GetValue(message);
            if (value is GenericRuntimeSpec && ProcessRuntime.Of(message as TaskSpec) is { } process)
            {
                AddFields($"{prefix}process.", process, isHidden);
            }
            else if (value is not null)
            {
                Add(prefix + field.Name, field, value, isHidden || _hidden.Contains(field.Name));
            }
        }
    }

    private void Add(string path, FieldDescriptor field, object value, bool isHidden)
    {
        switch (value)
        {
            case IDictionary<string, string> map:
                foreach ((string key, string text) in map)
                {
                    Put($"{path}.{key}", text, text.Length > 0 ? text : "\"\"", isHidden);
                }
                break;
            case IList<string> variables when field.Name == "env":
                foreach (string variable in variables)
                {
                    Put($"{path}.{variable.Split('=', 2)[0]}", variable, variable, isHidden);
                }
                break;
            case IList<string> words:
                Put(path, words.Count > 0 ? string.Join('\0', words) : null, string.Join(", ", words), isHidden);
                break;
            case IList items:
                for (int i = 0; i < items.Count; i++)
                {
                    Add($"{path}[{i}]", field, items[i]!, isHidden);
                }
                break;
            case IMessage message and not Duration:
                AddFields($"{path}.", message, isHidden);
                break;
            default:
                Put(path, field.HasPresence || !IsDefault(value) ? value : null, Text(field, value), isHidden);
                break;
        }
    }

    private void Put(string path, object? compared, string text, bool isHidden) =>
        _values[path] = (compared, isHidden && text.Length > 0 ? Hidden : text);

    private static bool IsDefault(object value) =>
        value is "" or false or 0 or 0U or 0L or 0UL or 0F || (value is System.Enum && NumberOf(value) == 0);

    private static int NumberOf(object choice) => Convert.ToInt32(choice, CultureInfo.InvariantCulture);

    private static string Text(FieldDescriptor field, object value) => value switch
    {
        Duration duration => GoDuration.Format(duration),
        long bytes when field.Name.EndsWith("_bytes", StringComparison.Ordinal) => AmountText.Size(bytes),
        long cpus when field.Name == "nano_cpus" => AmountText.Cpus(cpus),
        System.Enum when field.EnumType.FindValueByNumber(NumberOf(value)) is { } known => known.Name,
        bool isSet => isSet ? "true" : "false",
        ByteString => Hidden,
        _ => Convert.ToString(value, CultureInfo.InvariantCulture) ?? "",
    };
}
