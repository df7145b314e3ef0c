using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Skep.Compatibility.Tests;

/// <summary>
/// Finds the values that a string expression can have. It follows constants, the parameters of helpers in the same
/// file, and loops over tables whose rows start with a name.
/// </summary>
internal static class StringValues
{
    /// <summary>Stands for a part that is known only at run time.</summary>
    public const string Unknown = "*";

    // Shorter lists of arguments are pairs, such as a metric's labels.
    private const int MinColumns = 3;

    public static IEnumerable<string> Evaluate(SyntaxNode node, SourceTree tree) => node switch
    {
        LiteralExpressionSyntax literal => [literal.Token.ValueText],
        InterpolatedStringTextSyntax text => [text.TextToken.ValueText],
        InterpolationSyntax hole => Evaluate(hole.Expression, tree),
        InterpolatedStringExpressionSyntax interpolated => Concatenate(interpolated.Contents, tree),
        BinaryExpressionSyntax sum when sum.IsKind(SyntaxKind.AddExpression) =>
            Concatenate([sum.Left, sum.Right], tree),
        IdentifierNameSyntax name => FromTable(name, tree) ?? FromCallers(name, tree) ?? FromConstant(name, tree),
        MemberAccessExpressionSyntax { Expression: IdentifierNameSyntax row } => FromTable(row, tree) ?? [Unknown],
        _ => [Unknown],
    };

    private static IEnumerable<string> Concatenate(IEnumerable<SyntaxNode> parts, SourceTree tree)
    {
        string[] values = [""];
        foreach (SyntaxNode part in parts)
        {
            values = [.. from start in values from end in Evaluate(part, tree) select start + end];
        }
        return values;
    }

    // The table is in this file, or is a static member of a type with its own file.
    private static IEnumerable<string>? FromTable(IdentifierNameSyntax name, SourceTree tree)
    {
        CommonForEachStatementSyntax? loop = name.Ancestors().OfType<CommonForEachStatementSyntax>()
            .FirstOrDefault(candidate => Declares(candidate, name.Identifier.Text));
        if (loop is null)
        {
            return null;
        }
        IEnumerable<SyntaxNode> files = loop.Expression is MemberAccessExpressionSyntax table
            ? tree.Paths("src", $"/{table.Expression}.cs").Select(tree.Parse)
            : [name.SyntaxTree.GetRoot()];
        return
            from row in files.SelectMany(static file => file.DescendantNodes())
            where row is TupleExpressionSyntax or ArgumentListSyntax { Parent: BaseObjectCreationExpressionSyntax }
            let columns = row.ChildNodes().OfType<ArgumentSyntax>().ToList()
            where columns.Count >= MinColumns && columns[0].Expression is LiteralExpressionSyntax
            select columns[0].Expression.GetFirstToken().ValueText;
    }

    private static bool Declares(CommonForEachStatementSyntax loop, string variable) => loop switch
    {
        ForEachVariableStatementSyntax tuple => tuple.Variable.DescendantTokens().Any(token => token.Text == variable),
        _ => ((ForEachStatementSyntax)loop).Identifier.Text == variable,
    };

    private static IEnumerable<string>? FromCallers(IdentifierNameSyntax name, SourceTree tree)
    {
        foreach (SyntaxNode function in name.Ancestors())
        {
            (string called, ParameterListSyntax? list) = function switch
            {
                LocalFunctionStatementSyntax local => (local.Identifier.Text, local.ParameterList),
                MethodDeclarationSyntax method => (method.Identifier.Text, method.ParameterList),
                _ => ("", null),
            };
            int position = list?.Parameters.IndexOf(p => p.Identifier.Text == name.Identifier.Text) ?? -1;
            if (position >= 0)
            {
                return
                    from call in function.Parent!.DescendantNodes().OfType<InvocationExpressionSyntax>()
                    where $"{call.Expression}" == called
                    from value in Evaluate(call.ArgumentList.Arguments[position].Expression, tree)
                    select value;
            }
        }
        return null;
    }

    private static IEnumerable<string> FromConstant(IdentifierNameSyntax name, SourceTree tree)
    {
        ExpressionSyntax? value = name.SyntaxTree.GetRoot().DescendantNodes().OfType<VariableDeclaratorSyntax>()
            .FirstOrDefault(variable => variable.Identifier.Text == name.Identifier.Text)?.Initializer?.Value;
        return value is null ? [Unknown] : Evaluate(value, tree);
    }
}
