using System.Text.Json.Serialization;

namespace Skep.Agent.Executors.Docker.Images;

[JsonSourceGenerationOptions(RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(LedgerContent))]
internal sealed partial class LedgerJson : JsonSerializerContext;
