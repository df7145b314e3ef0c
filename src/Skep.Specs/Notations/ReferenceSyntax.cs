using Docker.Swarmkit.V1;

namespace Skep.Specs.Notations;

/// <summary>References to secrets and configs: <c>name[:target]</c>, or <c>source=name,target=…,uid=…,gid=…,mode=0400</c>.</summary>
public static class ReferenceSyntax
{
    private const uint DefaultMode = 0x124; // 0444

    /// <summary>Parses one reference in the long form, or a comma-separated list in the short form.</summary>
    public static IEnumerable<(string Name, FileTarget File)> Parse(string text) =>
        LongForm.TryRead(text, "source", "src", "target", "uid", "gid", "mode") is { } fields
            ? [OfFields(fields, text)]
            : CsvLine.Split(text).Select(Short);

    /// <summary>Formats a reference, in the short form if that can express it.</summary>
    public static string Format(string name, FileTarget file) =>
        file.Equals(NewFile(name)) ? name
        : file.Equals(NewFile(file.Name)) && !file.Name.AsSpan().ContainsAny(":=, ") ? $"{name}:{file.Name}"
        : LongForm.Format(
            [("source", name), ("target", file.Name), ("uid", file.Uid), ("gid", file.Gid), ("mode", Octal.Format(file.Mode))]);

    private static (string Name, FileTarget File) Short(string text)
    {
        string[] parts = text.Split(':', 2, StringSplitOptions.TrimEntries);
        if (parts.Any(p => p.Length == 0))
        {
            throw new NotationException(text, "expected name[:target]");
        }

        // A target in a Windows container may start with a drive letter and a colon.
        string[] more = parts[^1].Split(':');
        return more.Length == 1 || (more.Length == 2 && more[0].Length == 1 && more[1] is ['\\' or '/', ..])
            ? (parts[0], NewFile(parts[^1]))
            : throw new NotationException(
                text,
                "expected name[:target]; to set the owner and mode, use",
                $"source={parts[0]},target={more[0]},uid=0,gid=0,mode=0400");
    }

    private static (string Name, FileTarget File) OfFields(List<KeyValuePair<string, string>> fields, string text)
    {
        string name = fields.LastOrDefault(f => f.Key is "source" or "src").Value ?? "";
        FileTarget file = NewFile(name);
        foreach ((string key, string value) in fields)
        {
            switch (key)
            {
                case "target":
                    file.Name = value;
                    break;
                case "uid":
                    file.Uid = value;
                    break;
                case "gid":
                    file.Gid = value;
                    break;
                case "mode":
                    file.Mode = Octal.TryParse(value, out uint mode)
                        ? mode
                        : throw new NotationException(text, $"\"{value}\" is not a mode such as 0400");
                    break;
            }
        }
        return name.Length > 0 && file.Name.Length > 0
            ? (name, file)
            : throw new NotationException(text, "source= is missing, or target= is empty");
    }

    private static FileTarget NewFile(string name) => new() { Name = name, Uid = "0", Gid = "0", Mode = DefaultMode };
}
