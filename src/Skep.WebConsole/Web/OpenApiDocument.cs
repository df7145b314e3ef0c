using System.Text;
using System.Text.Json.Nodes;
using Docker.Swarmkit.V1;
using Google.Protobuf.Reflection;
using Microsoft.AspNetCore.Http;
using Skep.Access;
using Skep.Access.Calls;
using Skep.Api;

namespace Skep.WebConsole.Web;

/// <summary>Describes the REST API in OpenAPI 3.0, from the catalogue of calls and protobuf's JSON mapping.</summary>
internal sealed class OpenApiDocument
{
    private static readonly Lazy<byte[]> Bytes = new(static () => Encoding.UTF8.GetBytes(new OpenApiDocument().Build().ToJsonString()));

    private readonly JsonObject _schemas = new() { ["Error"] = Object(new() { ["code"] = Type("string"), ["message"] = Type("string") }) };

    public static async Task SendAsync(HttpContext http)
    {
        http.Response.ContentType = "application/json";
        await http.Response.Body.WriteAsync(Bytes.Value, http.RequestAborted);
    }

    private static JsonObject Type(string type) => new() { ["type"] = type };

    private static JsonObject Type(string type, string format) => new() { ["type"] = type, ["format"] = format };

    private static JsonObject Object(JsonObject properties) => new() { ["type"] = "object", ["properties"] = properties };

    private static JsonObject Reference(string name) => new() { ["$ref"] = $"#/components/schemas/{name}" };

    private static JsonObject Body(string description, JsonObject schema, string type = "application/json") =>
        new() { ["description"] = description, ["content"] = new JsonObject { [type] = new JsonObject { ["schema"] = schema } } };

    private JsonObject Build() => new()
    {
        ["openapi"] = "3.0.3",
        ["info"] = new JsonObject { ["title"] = "Skep", ["version"] = SkepMark.Version },
        ["paths"] = new JsonObject(
            from method in CallCatalogue.All
            where method.Needs is not null && !method.Descriptor.IsClientStreaming
            select KeyValuePair.Create($"/api/v1/{method.Name}", (JsonNode?)new JsonObject { ["post"] = Operation(method) })),
        ["components"] = new JsonObject
        {
            ["securitySchemes"] = new JsonObject { ["token"] = new JsonObject { ["type"] = "http", ["scheme"] = "bearer" } },
            ["schemas"] = _schemas,
        },
    };

    private JsonObject Operation(ApiMethod method)
    {
        JsonObject request = Body("The request", Of(method.Descriptor.InputType));
        JsonObject response = Of(method.Descriptor.OutputType);
        request["required"] = true;
        return new()
        {
            ["operationId"] = method.Name.Replace('/', '_'),
            ["tags"] = new JsonArray(method.Descriptor.Service.Name),
            ["description"] = $"Needs {method.Needs}.{(method.Rule.IsAudited ? " It is audited." : "")}",
            ["security"] = method.IsLogIn ? [] : new JsonArray(new JsonObject { ["token"] = new JsonArray() }),
            ["requestBody"] = request,
            ["responses"] = new JsonObject
            {
                ["200"] = method.Descriptor.IsServerStreaming
                    ? Body("One per line", Object(new() { ["message"] = response, ["error"] = Reference("Error") }), "application/x-ndjson")
                    : Body("The response", response),
                ["default"] = Body("An error", Reference("Error")),
            },
        };
    }

    private JsonObject Of(MessageDescriptor message)
    {
        switch (message.File.Name)
        {
            case "google/protobuf/timestamp.proto": return Type("string", "date-time");
            case "google/protobuf/duration.proto": return new() { ["type"] = "string", ["example"] = "1.5s" };
            case "google/protobuf/wrappers.proto": return ValueOf(message.Fields[1]);
            case "google/protobuf/any.proto": return new() { ["type"] = "object", ["additionalProperties"] = true };
        }

        // It is registered before its fields, which may refer to it.
        JsonObject properties = [];
        if (_schemas.TryAdd(message.FullName, Object(properties)))
        {
            foreach (FieldDescriptor field in message.Fields.InDeclarationOrder())
            {
                properties[field.Name] = field switch
                {
                    { IsMap: true } => new() { ["type"] = "object", ["additionalProperties"] = ValueOf(field.MessageType.Fields[2]) },
                    { IsRepeated: true } => new() { ["type"] = "array", ["items"] = ValueOf(field) },
                    _ => ValueOf(field),
                };
            }
        }
        return Reference(message.FullName);
    }

    private JsonObject ValueOf(FieldDescriptor field) => field.FieldType switch
    {
        FieldType.Message => Of(field.MessageType),
        FieldType.Enum => new() { ["type"] = "string", ["enum"] = new JsonArray([.. field.EnumType.Values.Select(v => (JsonNode)v.Name)]) },
        FieldType.String => Type("string"),
        FieldType.Bytes => Type("string", "byte"),
        FieldType.Bool => Type("boolean"),
        FieldType.Double or FieldType.Float => Type("number"),
        FieldType.Int64 or FieldType.SInt64 or FieldType.SFixed64 => Type("string", "int64"),
        FieldType.UInt64 or FieldType.Fixed64 => Type("string", "uint64"),
        _ => Type("integer"),
    };
}
