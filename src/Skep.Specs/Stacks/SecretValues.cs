using System.Text;
using System.Text.RegularExpressions;
using Docker.Swarmkit.V1;
using Google.Protobuf;
using Skep.Api;
using Skep.V1;

namespace Skep.Specs.Stacks;

/// <summary>
/// The generated values of a stack, such as passwords. Specs have only references to them, <c>%secret.NAME%</c>. The leader replaces those
/// in the data of secrets. A node replaces those in a container's variables and commands, with secrets of the task. Pure.
/// </summary>
public static partial class SecretValues
{
    public const int MaxPerStack = 200;
    public const int MaxNameLength = 100;
    public const int MaxLength = 1024;

    /// <summary>With a value's name, the target of the secret that has it.</summary>
    public const string FilePrefix = "skep-value-";

    // More than a secret or an argument may have, so that the usual checks refuse the result.
    private const int MaxExpandedLength = 1024 * 1024;
    private const int MinUniqueLength = 12;

    public static string ReferenceTo(string name) => $"%secret.{name}%";

    public static IEnumerable<string> NamesIn(string text) => Reference().Matches(text).Select(static match => match.Groups[1].Value);

    public static IEnumerable<string> NamesIn(ReadOnlySpan<byte> data) => NamesIn(Encoding.Latin1.GetString(data));

    /// <summary>Replaces the references that have a value.</summary>
    public static string Expand(string text, Func<string, string?> valueOf)
    {
        int length = text.Length;
        return Reference().Replace(text, match =>
        {
            string value = (length <= MaxExpandedLength ? valueOf(match.Groups[1].Value) : null) ?? match.Value;
            length += value.Length - match.Length;
            return value;
        });
    }

    /// <summary>A secret with these values in place of their references. Its other bytes need not be text.</summary>
    public static SecretSpec Expand(SecretSpec secret, IReadOnlyDictionary<string, string> values) => values.Count == 0
        ? secret
        : new(secret)
        {
            Data = ByteString.CopyFrom(Expand(Encoding.Latin1.GetString(secret.Data.Span), values.GetValueOrDefault), Encoding.Latin1),
        };

    /// <summary>A secret's data with references in place of these values. A short one stays, because it may occur by chance.</summary>
    public static ByteString WithReferences(ByteString data, IReadOnlyDictionary<string, string> values)
    {
        var names = values.Where(static pair => pair.Value.Length >= MinUniqueLength).DistinctBy(static pair => pair.Value)
            .ToDictionary(static pair => pair.Value, static pair => pair.Key);
        if (names.Count == 0)
        {
            return data;
        }
        string anyValue = string.Join('|', names.Keys.OrderByDescending(static value => value.Length).Select(Regex.Escape));
        string text = Regex.Replace(data.ToString(Encoding.Latin1), anyValue, match => ReferenceTo(names[match.Value]));
        return ByteString.CopyFrom(text, Encoding.Latin1);
    }

    /// <summary>The values of a stack that are given or kept, by name.</summary>
    public static Dictionary<string, string> Known(StackSpec stack, StoredInstallation? installed)
    {
        Dictionary<string, string> known = [];
        foreach (GeneratedValue declared in stack.Values.Take(MaxPerStack))
        {
            GeneratedValue? kept = installed?.Values.FirstOrDefault(value => value.Name == declared.Name);
            if ((declared.Value.Length > 0 ? declared.Value : kept?.Value) is { } value)
            {
                known[declared.Name] = value;
            }
        }
        return known;
    }

    /// <summary>Why the declarations of a stack are invalid; null if they are valid. It quotes no value.</summary>
    public static string? WhyInvalid(IReadOnlyCollection<GeneratedValue> values)
    {
        if (values.Count > MaxPerStack)
        {
            return $"the stack has {values.Count} generated values, and the limit is {MaxPerStack}";
        }
        GeneratedValue? invalid = values.FirstOrDefault(value => !IsName(value.Name) || value.Length > MaxLength || !IsValue(value.Value)
            || !System.Enum.IsDefined(value.Kind) || values.Count(other => other.Name == value.Name) > 1);
        return invalid is null
            ? null
            : $"the generated value {UserText.Quote(UserText.Short(invalid.Name))} is invalid: expected a unique name of a variable, and "
                + $"a length of at most {MaxLength} printable ASCII characters";
    }

    public static bool IsName(string name) => name.Length is > 0 and <= MaxNameLength && !char.IsAsciiDigit(name[0])
        && name.All(static c => char.IsAsciiLetterOrDigit(c) || c == '_');

    // Base64 is longer than its bytes.
    public static bool IsValue(string value) => value.Length <= 2 * MaxLength && value.All(static c => c is >= ' ' and <= '~');

    [GeneratedRegex("%secret\\.([A-Za-z0-9_]{1,100})%")]
    private static partial Regex Reference();
}
