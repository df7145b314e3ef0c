using System.CommandLine;
using System.Text;
using System.Text.Json;

namespace Swarmctl.Connection;

/// <summary>One invocation of a command: its arguments, flags and output. Subclasses add the connection.</summary>
internal class CommandRun(ParseResult flags, CommandEnvironment around)
{
    public ParseResult Flags => flags;

    public CommandEnvironment Around => around;

    public TextWriter Output => around.Output;

    public bool Json => flags.GetValue(GlobalFlags.Format) == "json";

    /// <summary>The positional arguments.</summary>
    /// <exception cref="UserException">There are too few or too many.</exception>
    public string[] Words(Argument<string[]> words, int min, int max, string usage) => CommandFactory.Given(flags, words, min, max, usage);

    /// <summary>Writes one line of JSON.</summary>
    public void WriteJson(Action<Utf8JsonWriter> write)
    {
        using var bytes = new MemoryStream();
        using (var writer = new Utf8JsonWriter(bytes))
        {
            write(writer);
        }
        Output.WriteLine(Encoding.UTF8.GetString(bytes.ToArray()));
    }

    public void WriteJsonObject(Action<Utf8JsonWriter> write) => WriteJson(w =>
    {
        w.WriteStartObject();
        write(w);
        w.WriteEndObject();
    });

    /// <summary>Writes an array with one object per item.</summary>
    public void WriteJsonList<T>(IEnumerable<T> items, Action<Utf8JsonWriter, T> write) => WriteJson(w =>
    {
        w.WriteStartArray();
        foreach (T item in items)
        {
            w.WriteStartObject();
            write(w, item);
            w.WriteEndObject();
        }
        w.WriteEndArray();
    });
}
