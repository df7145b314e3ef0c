using System.Text.Json;

namespace Skep.Manager.Routing.Acme;

/// <summary>A problem document (RFC 8555, section 6.7).</summary>
/// <param name="Type">Without ACME's prefix, such as <c>badNonce</c>. For a compound problem, that of its first subproblem.</param>
/// <param name="Detail">With the details of the subproblems; bounded and printable.</param>
internal sealed record AcmeProblem(string Type, string Detail)
{
    private const string Prefix = "urn:ietf:params:acme:error:";
    private const int MaxSubproblems = 3;

    /// <summary>Returns null if the value is not a problem document.</summary>
    public static AcmeProblem? Read(JsonElement json)
    {
        if (json.Text("type") is not { } type)
        {
            return null;
        }
        JsonElement[] parts = [.. json.Items("subproblems").Take(MaxSubproblems)];
        if (type == Prefix + "compound" && parts.Length > 0)
        {
            type = parts[0].Text("type") ?? type;
        }
        type = PrintableText.Of(type.StartsWith(Prefix, StringComparison.Ordinal) ? type[Prefix.Length..] : type);
        string detail = string.Join("; ", parts.Prepend(json).Select(static part => part.Text("detail")).OfType<string>());
        return new(type, detail.Length > 0 ? PrintableText.Of(detail) : type);
    }
}
