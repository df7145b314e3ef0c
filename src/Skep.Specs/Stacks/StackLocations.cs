using Skep.V1;

namespace Skep.Specs.Stacks;

/// <summary>Finds the line of a compose file that a problem in a plan is about.</summary>
public static class StackLocations
{
    /// <summary>The kind for keys of the stack as a whole.</summary>
    public const string Stack = "stack";

    /// <summary>FILE:LINE of a field, or else of the nearest enclosing field or the object; null if the stack lacks the object.</summary>
    /// <param name="kind">service, network, secret or config.</param>
    /// <param name="name">The object's name in the stack's spec.</param>
    /// <param name="field">The field of a <see cref="SpecProblem"/>; empty for the object as a whole.</param>
    public static string? Of(StackSpec stack, string kind, string name, string field) =>
        KeysOf(kind, name, field).Select(key => stack.Locations.GetValueOrDefault(key)).FirstOrDefault(static at => at is not null);

    public static string KeyOf(string kind, string name, string field) => field.Length == 0 ? $"{kind}/{name}" : $"{kind}/{name}/{field}";

    /// <summary>The keys of a field and of all that enclose it, the most specific first.</summary>
    public static IEnumerable<string> KeysOf(string kind, string name, string field)
    {
        for (; field.Length > 0; field = field[..Math.Max(0, field.LastIndexOfAny(['.', '[']))])
        {
            yield return KeyOf(kind, name, field);
        }
        yield return KeyOf(kind, name, "");
    }
}
