using Skep.V1;

namespace Swarmctl.Output;

/// <summary>Formats the change of one field of a spec.</summary>
internal static class ChangeText
{
    public static string Of(FieldChange change) => $"{OneLine.Of(change.Field)}: {Value(change.From)} -> {Value(change.To)}";

    private static string Value(string text) => text.Length == 0 ? "(none)" : OneLine.Of(text);
}
