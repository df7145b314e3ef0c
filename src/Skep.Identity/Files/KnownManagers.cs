using System.Text.Json;
using System.Text.Json.Serialization;
using Skep.Linux;

namespace Skep.Identity.Files;

/// <summary>A manager that a node can connect to.</summary>
/// <param name="NodeId">The manager's node id; empty if only its address is known.</param>
/// <param name="Address">The host:port of its remote API.</param>
public sealed record KnownManager(
    [property: JsonPropertyName("node_id")] string NodeId,
    [property: JsonPropertyName("addr")] string Address);

/// <summary>Reads and writes the file <c>state.json</c>: <c>[{"node_id","addr"}]</c>. Every change replaces the whole file.</summary>
public static class KnownManagers
{
    private const int MaxSizeBytes = 1 << 20;

    /// <summary>Reads the list; it is empty if the file does not exist.</summary>
    /// <exception cref="InvalidDataException">The file exists but is not such a list.</exception>
    public static IReadOnlyList<KnownManager> Load(StateDirectory state)
    {
        var file = new FileInfo(state.KnownManagers);
        if (!file.Exists)
        {
            return [];
        }

        if (file.Length > MaxSizeBytes)
        {
            throw Corrupt(state, $"it has {file.Length} bytes, more than {MaxSizeBytes}", null);
        }

        try
        {
            List<KnownManager>? managers = JsonSerializer.Deserialize(
                File.ReadAllBytes(file.FullName), KnownManagersJson.Default.ListKnownManager);
            return managers is null ? [] : [.. managers.Where(m => !string.IsNullOrEmpty(m?.Address))];
        }
        catch (JsonException e)
        {
            throw Corrupt(state, e.Message, e);
        }
    }

    /// <summary>Replaces the list.</summary>
    public static void Save(StateDirectory state, IEnumerable<KnownManager> managers)
    {
        byte[] json = JsonSerializer.SerializeToUtf8Bytes([.. managers], KnownManagersJson.Default.ListKnownManager);
        WholeFile.Write(state.KnownManagers, json);
    }

    private static InvalidDataException Corrupt(StateDirectory state, string why, Exception? cause) => new(
        $"{state.KnownManagers} is not a valid list of managers ({why}); remove it and specify a manager with --join-addr", cause);
}

[JsonSerializable(typeof(List<KnownManager>))]
internal sealed partial class KnownManagersJson : JsonSerializerContext;
