using System.Text.Json;
using Skep.Api;

namespace Swarmctl.Connection;

/// <summary>The clusters that a user has given names, in <c>~/.config/skep/contexts.json</c>. The file holds no secret.</summary>
internal sealed class SavedContexts
{
    /// <summary>The control socket of this machine. It always exists, and is not saved.</summary>
    public const string Default = "default";

    private const int MaxFileBytes = 1024 * 1024;

    private SavedContexts(string? path) => FilePath = path;

    /// <summary>Null for a user without a home directory.</summary>
    public string? FilePath { get; }

    public string Current { get; set; } = Default;

    public SortedDictionary<string, ManagerAddress> ByName { get; } = new(StringComparer.Ordinal);

    /// <exception cref="UserException">The file is corrupt.</exception>
    public static SavedContexts Load(CommandEnvironment environment)
    {
        var saved = new SavedContexts(PathIn(environment));
        if (!File.Exists(saved.FilePath))
        {
            return saved;
        }
        try
        {
            using var json = JsonDocument.Parse(environment.ReadText(saved.FilePath, MaxFileBytes));
            saved.Current = TextOf(json.RootElement, "current") ?? Default;
            if (!json.RootElement.TryGetProperty("contexts", out JsonElement contexts))
            {
                throw new JsonException("the key contexts is missing");
            }
            foreach (JsonProperty context in contexts.EnumerateObject())
            {
                string socket = TextOf(context.Value, "socket") ?? throw new JsonException($"context {context.Name} has no socket");
                saved.ByName[context.Name] = new(socket, TextOf(context.Value, "token_file"), TextOf(context.Value, "ca_file"));
            }
            return saved;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or JsonException or InvalidOperationException)
        {
            throw new UserException($"cannot read the contexts in {saved.FilePath}: {e.Message.TrimEnd('.')}. Correct or delete the file");
        }
    }

    /// <exception cref="UserException">There is no such context.</exception>
    public ManagerAddress Get(string name) => name == Default
        ? new(GlobalFlags.UsualSocket)
        : ByName.GetValueOrDefault(name)
            ?? throw new UserException($"context {UserText.Quote(name)} not found: see swarmctl context ls");

    public void WriteTo(Utf8JsonWriter json)
    {
        json.WriteStartObject();
        json.WriteString("current", Current);
        json.WriteStartObject("contexts");
        foreach ((string name, ManagerAddress address) in ByName)
        {
            json.WriteStartObject(name);
            json.WriteString("socket", address.Socket);
            json.WriteString("token_file", address.TokenFile);
            json.WriteString("ca_file", address.CaFile);
            json.WriteEndObject();
        }
        json.WriteEndObject();
        json.WriteEndObject();
    }

    private static string? TextOf(JsonElement parent, string name) =>
        parent.TryGetProperty(name, out JsonElement value) ? value.GetString() : null;

    private static string? PathIn(CommandEnvironment environment)
    {
        if (environment.Variable("XDG_CONFIG_HOME") is { Length: > 0 } configuration)
        {
            return Path.Combine(configuration, "skep", "contexts.json");
        }
        return environment.Variable("HOME") is { Length: > 0 } home ? Path.Combine(home, ".config", "skep", "contexts.json") : null;
    }
}
