using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Text;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Text;

namespace Skep.Kafka.Generator;

/// <summary>Makes a class for each request and response in the schema text, with a reader and a writer for all its versions.</summary>
[Generator]
public sealed class MessageGenerator : IIncrementalGenerator
{
    private static readonly DiagnosticDescriptor Wrong = new(
        "SKAFKA1", "Cannot parse the schema", "{0}: {1}", "Schemas", DiagnosticSeverity.Error, isEnabledByDefault: true);

    public void Initialize(IncrementalGeneratorInitializationContext context)
    {
        IncrementalValuesProvider<(string Path, string Text)> files = context.AdditionalTextsProvider
            .Where(static file => Path.GetExtension(file.Path) == ".schema")
            .Select(static (file, ct) => (file.Path, Text: file.GetText(ct)?.ToString() ?? ""));
        context.RegisterSourceOutput(files.Collect(), static (output, all) =>
        {
            var apis = new List<Api>();
            foreach ((string path, string text) in all)
            {
                try
                {
                    apis.AddRange(SchemaParser.Parse(text));
                }
                catch (FormatException e)
                {
                    output.ReportDiagnostic(Diagnostic.Create(Wrong, null, Path.GetFileName(path), e.Message));
                }
            }

            foreach (Api api in apis)
            {
                output.AddSource(api.Name + ".g.cs", SourceText.From(MessageWriter.Of(api), Encoding.UTF8));
            }

            output.AddSource("KafkaApis.g.cs", SourceText.From(CatalogueWriter.Of(apis.OrderBy(static a => a.Key)), Encoding.UTF8));
        });
    }
}
