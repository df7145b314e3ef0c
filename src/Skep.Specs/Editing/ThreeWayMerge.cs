using System.Text.Json.Nodes;
using Docker.Swarmkit.V1;
using Skep.Api;

namespace Skep.Specs.Editing;

/// <summary>Carries an edit that was made with flags over to a spec that has fields which no flag can express.</summary>
internal static class ThreeWayMerge
{
    /// <summary>Applies the difference between <paramref name="before"/> and <paramref name="after"/> to the spec.</summary>
    public static ServiceSpec Apply(ServiceSpec spec, ServiceSpec before, ServiceSpec after) =>
        spec.Equals(before) ? after : MessageJson.Parser.Parse<ServiceSpec>(Merge(Json(spec), Json(before), Json(after))!.ToJsonString());

    private static JsonNode? Json(ServiceSpec spec) => JsonNode.Parse(MessageJson.Format(spec));

    private static JsonNode? Merge(JsonNode? own, JsonNode? before, JsonNode? after) => (own, before, after) switch
    {
        _ when JsonNode.DeepEquals(before, after) => own?.DeepClone(),
        _ when JsonNode.DeepEquals(before, own) => after?.DeepClone(),
        (JsonObject message, _, _) => Merge(message, before as JsonObject ?? [], after as JsonObject ?? []),
        (JsonArray list, JsonArray old, JsonArray edited) when list.Count == old.Count && list.Zip(old, Extends).All(x => x) =>
            Merge(list, old, edited),
        _ => after?.DeepClone(),
    };

    private static JsonObject Merge(JsonObject own, JsonObject before, JsonObject after)
    {
        var merged = new JsonObject();
        foreach (string key in own.Concat(after).Select(p => p.Key).Distinct())
        {
            // A task has one runtime, so nothing of the previous one may remain.
            bool isReplaced = key is "container" or "generic" && before.ContainsKey(key) && !after.ContainsKey(key);
            if (!isReplaced && Merge(own[key], before[key], after[key]) is { } value)
            {
                merged[key] = value;
            }
        }
        return merged;
    }

    // An entry keeps its extra fields if it moves, or if it is edited in place.
    private static JsonArray Merge(JsonArray own, JsonArray before, JsonArray after)
    {
        ILookup<string, int> indexes = before.Index().ToLookup(e => e.Item!.ToJsonString(), e => e.Index);
        HashSet<string> kept = [.. after.Select(e => e!.ToJsonString())];
        return new([.. after.Select((entry, index) =>
        {
            bool isEdited = after.Count == before.Count && !kept.Contains(before[index]!.ToJsonString());
            int from = indexes[entry!.ToJsonString()].FirstOrDefault(isEdited ? index : -1);
            return from < 0 ? entry.DeepClone() : Merge(own[from], before[from], entry);
        })]);
    }

    private static bool Extends(JsonNode? whole, JsonNode? part) => whole is JsonObject fields && part is JsonObject some
        ? some.All(p => Extends(fields[p.Key], p.Value))
        : JsonNode.DeepEquals(whole, part);
}
