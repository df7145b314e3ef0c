namespace Skep.Specs.Templates;

/// <summary>A part of a template.</summary>
internal abstract record TemplateNode;

/// <summary>Text that is written unchanged.</summary>
internal sealed record TextNode(string Text) : TemplateNode;

/// <summary>A pipeline whose value is written, unless it is assigned to a variable.</summary>
internal sealed record PipelineNode(Pipeline Pipeline) : TemplateNode;

/// <summary><c>if</c>, <c>with</c> or <c>range</c>, with the part after <c>else</c>.</summary>
internal sealed record BlockNode(
    string Keyword, Pipeline Pipeline, IReadOnlyList<TemplateNode> Body, IReadOnlyList<TemplateNode> Otherwise) : TemplateNode;

/// <summary><c>break</c> or <c>continue</c>.</summary>
internal sealed record JumpNode(string Keyword) : TemplateNode;

/// <summary>A sequence of commands. Each takes the value of the previous one as its last argument.</summary>
/// <param name="Variables">The variables that receive the value: none, one, or two for a <c>range</c>.</param>
/// <param name="IsDeclaration">Whether the variables are declared (<c>:=</c>) or changed (<c>=</c>).</param>
internal sealed record Pipeline(IReadOnlyList<string> Variables, bool IsDeclaration, IReadOnlyList<Command> Commands);

/// <summary>A value, or a function with its arguments.</summary>
internal sealed record Command(Operand First, IReadOnlyList<Operand> Arguments);

/// <summary>A value in an expression, and the fields to read from it.</summary>
internal abstract record Operand(IReadOnlyList<string> Fields);

/// <summary>A string, number or boolean.</summary>
internal sealed record Literal(object Value) : Operand([]);

/// <summary>The current value, written as a dot.</summary>
internal sealed record Dot(IReadOnlyList<string> Fields) : Operand(Fields);

/// <summary>A variable; the one without a name holds the whole context.</summary>
internal sealed record Variable(string Name, IReadOnlyList<string> Fields) : Operand(Fields);

/// <summary>A function by its name.</summary>
internal sealed record Function(string Name) : Operand([]);

/// <summary>A pipeline in parentheses.</summary>
internal sealed record Parentheses(Pipeline Pipeline, IReadOnlyList<string> Fields) : Operand(Fields);
