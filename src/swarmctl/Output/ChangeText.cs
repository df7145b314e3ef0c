using Skep.V1;

namespace Swarmctl.Output;

/// <summary>Formats the change of one field of a spec.</summary>
internal static class ChangeText
{
    public static string Of(FieldChange change) => $"{NameOf(change)}: {Value(change.From)} -> {Value(change.To)}";

    /// <summary>The key in the stack's file, or else the path in the spec.</summary>
    public static string NameOf(FieldChange change) => OneLine.Of(change.FileKey.Length > 0 ? change.FileKey : change.Field);

    private static string Value(string text) => text.Length == 0 ? "(none)" : OneLine.Of(text);
}
