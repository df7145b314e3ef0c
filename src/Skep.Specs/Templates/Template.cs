namespace Skep.Specs.Templates;

/// <summary>
/// Expands Go's text/template as far as services need it: fields, variables, pipelines, <c>if</c>, <c>with</c>, <c>range</c>, and Go's own
/// functions. It refuses <c>define</c>, <c>template</c>, <c>block</c> and <c>call</c>, which are not supported.
/// </summary>
public static class Template
{
    /// <summary>Expands a template.</summary>
    /// <exception cref="TemplateException">The template is invalid, or refers to something that does not exist.</exception>
    public static string Expand(string text, TemplateContext context)
    {
        return text.Contains("{{", StringComparison.Ordinal)
            ? new TemplateRun(context).Expand(TemplateParser.Parse(text, context.Functions.Keys))
            : text;
    }
}
