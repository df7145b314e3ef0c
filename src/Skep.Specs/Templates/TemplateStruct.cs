namespace Skep.Specs.Templates;

/// <summary>
/// A struct in Go's sense: its fields are ordered, and a template can read them by name but cannot iterate over them like a map.
/// </summary>
internal sealed class TemplateStruct(params (string Name, object Value)[] fields)
{
    /// <summary>The values in order.</summary>
    public IEnumerable<object> Values => fields.Select(static f => f.Value);

    /// <summary>The value of a field; null if there is no such field.</summary>
    public object? Find(string name) => Array.Find(fields, f => f.Name == name).Value;
}
