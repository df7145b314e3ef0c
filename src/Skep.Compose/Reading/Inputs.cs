using Skep.Compose.Model;
using Skep.Compose.Syntax;
using Skep.Specs.Stacks;
using Skep.V1;

namespace Skep.Compose.Reading;

/// <summary>
/// Checks the variables that <c>x-skep.inputs</c> declares, and sets those that the user has not. A generated one gets a reference, so
/// its value is in no file and no spec. Messages show no value.
/// </summary>
internal sealed class Inputs
{
    private readonly Dictionary<string, DeclaredInput> _declared;
    private readonly Dictionary<string, string> _variables;
    private readonly Sources _sources;
    private readonly Dictionary<string, string> _given = [];
    private readonly HashSet<string> _visited = [];

    // The inputs that each default refers to.
    private readonly Dictionary<string, HashSet<string>> _parts = [];

    /// <param name="variables">They are changed in place.</param>
    public Inputs(IEnumerable<MapNode> documents, Dictionary<string, string> variables, Sources sources)
    {
        (_declared, _variables, _sources) = (DeclaredInput.AllIn(documents).ToDictionary(static input => input.Name), variables, sources);
        foreach (DeclaredInput input in _declared.Values)
        {
            if (variables.Remove(input.Name, out string? value) && value.Length > 0)
            {
                Accept(input, value);
            }
        }
        foreach (DeclaredInput input in _declared.Values)
        {
            Supply(input, depth: 0);
        }
    }

    /// <summary>Notes a variable that has become a part of a command line or of a file's text.</summary>
    public static void NoteUse(UsedInputs used, string name, string key)
    {
        if (key is "command" or "entrypoint" or "test")
        {
            used.Embedded.InCommands.Add(name);
        }
        else if (key is "content" or "value")
        {
            used.Embedded.InFiles.Add(name);
        }
    }

    /// <summary>Refuses the given values that could change the meaning of the command or file that they are a part of.</summary>
    public void CheckEmbeddedValues()
    {
        Check(_sources.Used.Embedded.InCommands, "a command", "_.,:/@+=~-");
        Check(_sources.Used.Embedded.InFiles, "a file", "_.,:/@+=~-?#[]!&()*;%");

        void Check(IEnumerable<string> names, string place, string punctuation)
        {
            foreach (string name in WithParts(names).Where(name => !DeclaredInput.HasOnly(_given.GetValueOrDefault(name, ""), punctuation)))
            {
                Error(_declared[name], $"becomes a part of {place}: expected only letters, digits and {punctuation}");
            }
        }
    }

    private HashSet<string> WithParts(IEnumerable<string> names)
    {
        HashSet<string> all = [];
        for (var open = new Stack<string>(names); open.TryPop(out string? name);)
        {
            foreach (string part in all.Add(name) ? _parts.GetValueOrDefault(name) ?? [] : [])
            {
                open.Push(part);
            }
        }
        return all;
    }

    private void Accept(DeclaredInput input, string value)
    {
        _given[input.Name] = value;
        if (input.IsFixed)
        {
            Error(input, "cannot be set: remove it from the variables");
        }
        else if (input.WhatIsExpected(value) is { } expected)
        {
            Error(input, $"is invalid: expected {expected}");
        }
    }

    private void Supply(DeclaredInput input, int depth)
    {
        if (!_visited.Add(input.Name))
        {
            return;
        }
        UsedInputs used = _sources.Used;
        string? given = _given.GetValueOrDefault(input.Name);
        if (given is not null && input.Generator is null)
        {
            _variables[input.Name] = used.GivenInputs[input.Name] = given;
            used.VariableNames.Add(input.Name);
            return;
        }

        used.SuppliedNames.Add(input.Name);
        if (input.Generator is { } generator)
        {
            used.GeneratedValues.Add(new GeneratedValue(generator) { Value = given ?? "" });
            _variables[input.Name] = SecretValues.ReferenceTo(input.Name);
        }
        else if (input.Form.HasDefaultValue)
        {
            _variables[input.Name] = Interpolate(input, depth);
        }
        else
        {
            string description = Nodes.Shorten(input.Form.Description, 300);
            Error(input, $"is required{(description.Length > 0 ? $": {description}" : "")}");
            _variables[input.Name] = "";
        }
    }

    private string Interpolate(DeclaredInput input, int depth)
    {
        if (depth == Budget.MaxDepth)
        {
            throw new FatalException(input.At, $"the defaults of inputs refer to each other more than {Budget.MaxDepth} levels deep");
        }
        HashSet<string> parts = _parts[input.Name] = [];
        return new Interpolation(Lookup, _sources.Budget, _sources.Problems).Apply(input.Form.DefaultValue, input.At);

        // In a cycle, the input that began it is not set yet.
        string? Lookup(string name)
        {
            parts.Add(name);
            if (_declared.TryGetValue(name, out DeclaredInput? other))
            {
                Supply(other, depth + 1);
            }
            return _variables.GetValueOrDefault(name);
        }
    }

    private void Error(DeclaredInput input, string message) => _sources.Problems.Error(input.At, $"the input {input.Name} {message}");
}
