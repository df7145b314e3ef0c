using System.Text;

namespace Skep.Specs.Templates;

/// <summary>Expands one parsed template.</summary>
internal sealed class TemplateRun(TemplateContext context)
{
    private const int MaxOutputLength = 4 * 1024 * 1024;
    private const int MaxSteps = 1_000_000;
    private const int CharactersOfAStep = 16;
    private readonly StringBuilder _output = new();
    private readonly List<(string Name, object Value)> _variables = [("", context.Root)];
    private object _dot = context.Root;
    private long _steps;

    /// <summary>Expands the parts of a template.</summary>
    public string Expand(IReadOnlyList<TemplateNode> nodes)
    {
        Run(nodes);
        return _output.ToString();
    }

    // Returns the break or continue that ended the list early, or null.
    private string? Run(IReadOnlyList<TemplateNode> nodes)
    {
        int known = _variables.Count;
        string? jump = null;
        foreach (TemplateNode node in nodes)
        {
            Step();
            switch (node)
            {
                case TextNode text:
                    Write(text.Text);
                    break;
                case PipelineNode { Pipeline: var pipeline }:
                    object value = Evaluate(pipeline);
                    if (pipeline.Variables.Count == 0)
                    {
                        Write(TemplateValues.ToText(value));
                    }
                    break;
                case JumpNode { Keyword: var keyword }:
                    jump = keyword;
                    break;
                case BlockNode block:
                    jump = Run(block);
                    break;
            }
            if (jump is not null)
            {
                break;
            }
        }
        _variables.RemoveRange(known, _variables.Count - known);
        return jump;
    }

    private string? Run(BlockNode block)
    {
        (object outer, int known) = (_dot, _variables.Count);
        string? jump;
        if (block.Keyword == "range")
        {
            jump = Range(block);
        }
        else
        {
            object value = Evaluate(block.Pipeline);
            bool isTrue = TemplateValues.IsTrue(value);
            _dot = isTrue && block.Keyword == "with" ? value : _dot;
            jump = Run(isTrue ? block.Body : block.Otherwise);
        }
        _dot = outer;
        _variables.RemoveRange(known, _variables.Count - known);
        return jump;
    }

    private string? Range(BlockNode block)
    {
        IReadOnlyList<string> names = block.Pipeline.Variables;
        object all = Evaluate(block.Pipeline);
        if (names.Count == 2 && all is long)
        {
            throw new TemplateException($"a range over the number {all} can have only one variable");
        }
        List<(object Key, object Value)> elements = TemplateValues.Elements(all);
        if (elements.Count == 0)
        {
            return Run(block.Otherwise);
        }
        int known = _variables.Count;
        foreach ((object key, object value) in elements)
        {
            Step();
            _dot = value;
            for (int i = 0; i < names.Count; i++)
            {
                Set(names[i], names.Count == 2 && i == 0 ? key : value, block.Pipeline.IsDeclaration);
            }
            string? jump = Run(block.Body);
            if (block.Pipeline.IsDeclaration)
            {
                _variables.RemoveRange(known, _variables.Count - known);
            }
            if (jump == "break")
            {
                break;
            }
        }
        return null;
    }

    private object Evaluate(Pipeline pipeline)
    {
        object? value = null;
        foreach (Command command in pipeline.Commands)
        {
            value = command.First is Function function ? Call(function.Name, command.Arguments, value) : Evaluate(command.First);
        }
        foreach (string name in pipeline.Variables)
        {
            Set(name, value!, pipeline.IsDeclaration);
        }
        return value!;
    }

    private object Evaluate(Operand operand)
    {
        object value = operand switch
        {
            Literal literal => literal.Value,
            Dot => _dot,
            Variable variable => _variables[IndexOf(variable.Name)].Value,
            Parentheses parentheses => Evaluate(parentheses.Pipeline),
            Function function => Call(function.Name, [], null),
            _ => throw new InvalidOperationException(),
        };
        for (int i = 0; i < operand.Fields.Count; i++)
        {
            value = (value as TemplateStruct)?.Find(operand.Fields[i])
                ?? (value as IReadOnlyDictionary<string, object>)?.GetValueOrDefault(operand.Fields[i])
                ?? throw new TemplateException($"there is no .{string.Join('.', operand.Fields.Take(i + 1))}");
        }
        return value;
    }

    private object Call(string name, IReadOnlyList<Operand> arguments, object? piped)
    {
        if (name is "and" or "or")
        {
            return FirstThatDecides(name, arguments, piped);
        }
        List<object> values = [.. arguments.Select(Evaluate)];
        if (piped is not null)
        {
            values.Add(piped);
        }
        Step(values);
        object result = context.Functions.TryGetValue(name, out Func<IReadOnlyList<string>, string>? own)
            ? own([.. values.Select(TemplateValues.ToText)])
            : TemplateFunctions.Call(name, values);
        Step([result]);
        return result;
    }

    // Arguments after the one that decides the result are not evaluated.
    private object FirstThatDecides(string name, IReadOnlyList<Operand> arguments, object? piped)
    {
        object? value = null;
        foreach (Operand argument in arguments)
        {
            value = Evaluate(argument);
            if (TemplateValues.IsTrue(value) == (name == "or"))
            {
                return value;
            }
        }
        return piped ?? value ?? throw new TemplateException($"wrong number of arguments for {name}: 0");
    }

    private void Set(string name, object value, bool isNew)
    {
        if (isNew)
        {
            _variables.Add((name, value));
            return;
        }
        _variables[IndexOf(name)] = (name, value);
    }

    // The parser allows a variable of a block's first part in the part after `else`, where it has no value.
    private int IndexOf(string name) =>
        _variables.FindLastIndex(v => v.Name == name) is >= 0 and var index
            ? index
            : throw new TemplateException($"undefined variable \"${name}\"");

    // Long strings count more. Otherwise a variable that is repeatedly joined to itself would fill the memory.
    private void Step(params IReadOnlyList<object> values)
    {
        _steps += 1 + values.Sum(static v => v is string text ? (long)text.Length / CharactersOfAStep : 0);
        if (_steps > MaxSteps)
        {
            throw new TemplateException($"takes more than {MaxSteps} steps, or its functions process too much text");
        }
    }

    private void Write(string text)
    {
        _output.Append(text);
        if (_output.Length > MaxOutputLength)
        {
            throw new TemplateException($"expands to more than {MaxOutputLength} characters");
        }
    }
}
