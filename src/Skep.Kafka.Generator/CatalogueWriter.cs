using System.Collections.Generic;
using System.Text;

namespace Skep.Kafka.Generator;

/// <summary>Writes the list of all APIs.</summary>
internal static class CatalogueWriter
{
    public static string Of(IEnumerable<Api> apis)
    {
        var code = new StringBuilder();
        code.AppendLine("#nullable enable");
        code.AppendLine("namespace Skep.Kafka;");
        code.AppendLine();
        code.AppendLine("/// <summary>The APIs that the schemas define.</summary>");
        code.AppendLine("public static class KafkaApis");
        code.AppendLine("{");
        code.AppendLine("    /// <summary>All APIs, ordered by key.</summary>");
        code.AppendLine("    public static readonly System.Collections.Generic.IReadOnlyList<KafkaApi> All =");
        code.AppendLine("    [");
        foreach (Api api in apis)
        {
            code.AppendLine($"        {api.Name}Request.Api,");
        }

        code.AppendLine("    ];");
        code.AppendLine("}");
        code.AppendLine();
        code.AppendLine("/// <summary>The API keys.</summary>");
        code.AppendLine("public static class ApiKeys");
        code.AppendLine("{");
        foreach (Api api in apis)
        {
            code.AppendLine($"    /// <summary>{api.Name}.</summary>");
            code.AppendLine($"    public const short {api.Name} = {api.Key};");
        }

        code.AppendLine("}");
        return code.ToString();
    }
}
