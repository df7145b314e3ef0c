using System.Diagnostics;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace Skep.Compatibility.Tests;

/// <summary>Lists the signatures of a library's public types and members, from its sources or its assembly.</summary>
internal static class PublicApi
{
    private const string ImplicitUsings = """
        global using System;
        global using System.Collections.Generic;
        global using System.IO;
        global using System.Linq;
        global using System.Net.Http;
        global using System.Threading;
        global using System.Threading.Tasks;
        """;

    private static readonly SymbolDisplayFormat Signature = new(
        typeQualificationStyle: SymbolDisplayTypeQualificationStyle.NameAndContainingTypesAndNamespaces,
        genericsOptions: SymbolDisplayGenericsOptions.IncludeTypeParameters
            | SymbolDisplayGenericsOptions.IncludeTypeConstraints,
        memberOptions: SymbolDisplayMemberOptions.IncludeContainingType | SymbolDisplayMemberOptions.IncludeType
            | SymbolDisplayMemberOptions.IncludeParameters | SymbolDisplayMemberOptions.IncludeModifiers
            | SymbolDisplayMemberOptions.IncludeAccessibility | SymbolDisplayMemberOptions.IncludeRef
            | SymbolDisplayMemberOptions.IncludeConstantValue,
        parameterOptions: SymbolDisplayParameterOptions.IncludeType | SymbolDisplayParameterOptions.IncludeName
            | SymbolDisplayParameterOptions.IncludeModifiers | SymbolDisplayParameterOptions.IncludeDefaultValue
            | SymbolDisplayParameterOptions.IncludeExtensionThis,
        kindOptions: SymbolDisplayKindOptions.IncludeTypeKeyword,
        miscellaneousOptions: SymbolDisplayMiscellaneousOptions.UseSpecialTypes);

    // What this process can load: .NET, today's Skep, and its packages.
    private static readonly Dictionary<string, PortableExecutableReference> Assemblies =
        ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator).Distinct().ToDictionary(
            static file => Path.GetFileNameWithoutExtension(file),
            static file => MetadataReference.CreateFromFile(file));

    /// <summary>The API of today's assembly.</summary>
    public static IEnumerable<string> ReadAssembly(string library)
    {
        ISymbol? assembly = CSharpCompilation.Create(null, references: Assemblies.Values)
            .GetAssemblyOrModuleSymbol(Assemblies[library]);
        return Signatures(((IAssemblySymbol)assembly!).GlobalNamespace);
    }

    /// <summary>The API that a library's sources declare. Method bodies are not compiled.</summary>
    public static IEnumerable<string> ReadSources(SourceTree tree, string library)
    {
        string project = $"src/{library}";
        string[] sources =
            [ImplicitUsings, .. tree.Paths(project, ".cs").Select(path => tree[path]), .. RunProtoc(tree, project)];
        var compilation = CSharpCompilation.Create(
            library,
            sources.Select(static source => CSharpSyntaxTree.ParseText(source)),
            Assemblies.Where(pair => pair.Key != library).Select(static pair => pair.Value),
            new(OutputKind.DynamicallyLinkedLibrary, nullableContextOptions: NullableContextOptions.Enable));
        return Signatures(compilation.Assembly.GlobalNamespace);
    }

    private static IEnumerable<string> Signatures(INamespaceOrTypeSymbol container)
    {
        foreach (ISymbol member in container.GetMembers().Where(IsVisible))
        {
            if (member is not INamespaceSymbol)
            {
                // An assembly does not record that a struct was declared as a record.
                yield return member.ToDisplayString(Signature).Replace("record struct", "struct", StringComparison.Ordinal);
            }
            if (member is INamedTypeSymbol type)
            {
                foreach (INamedTypeSymbol parent in type.AllInterfaces.Append(type.BaseType).OfType<INamedTypeSymbol>())
                {
                    yield return $"{type} : {parent.ToDisplayString(Signature)}";
                }
            }
            if (member is INamespaceOrTypeSymbol nested)
            {
                foreach (string signature in Signatures(nested))
                {
                    yield return signature;
                }
            }
        }
    }

    private static bool IsVisible(ISymbol symbol) => symbol.DeclaredAccessibility
        is Accessibility.Public or Accessibility.Protected or Accessibility.ProtectedOrInternal;

    private static string[] RunProtoc(SourceTree tree, string project)
    {
        string[] protos = [.. tree.Paths(project, ".proto")];
        if (protos.Length == 0)
        {
            return [];
        }
        string directory = Directory.CreateTempSubdirectory("skep-protos-").FullName;
        try
        {
            foreach (string proto in protos)
            {
                File.WriteAllText(Path.Combine(directory, Path.GetFileName(proto)), tree[proto]);
            }

            // NuGet lets only the user who built the tests run it.
            string program = Path.Combine(directory, "protoc");
            File.Copy(Path.Combine(AppContext.BaseDirectory, "protoc"), program);
            using var protoc = Process.Start(
                program, [$"--proto_path={directory}", $"--csharp_out={directory}", .. Directory.GetFiles(directory, "*.proto")]);
            Assert.True(protoc.WaitForExit(TimeSpan.FromMinutes(1)), "protoc did not finish");
            Assert.Equal(0, protoc.ExitCode);
            return [.. Directory.GetFiles(directory, "*.cs").Select(File.ReadAllText)];
        }
        finally
        {
            Directory.Delete(directory, recursive: true);
        }
    }
}
