using System.CommandLine;
using Docker.Swarmkit.V1;
using Google.Protobuf.Collections;
using Swarmctl.Connection;
using Swarmctl.Flags;
using F = Swarmctl.Services.ServiceFlags;

namespace Swarmctl.Services;

/// <summary>
/// The flags that add secrets and configs to a task and remove them: <c>name[:target]</c>, or
/// <c>source=name,target=…,uid=…,gid=…,mode=0400</c>.
/// </summary>
internal static class ReferenceFlags
{
    private const uint DefaultMode = 0x124; // 0444

    public static async Task MergeAsync(
        Session s, RepeatedField<SecretReference> secrets, RepeatedField<ConfigReference> configs, CancellationToken ct)
    {
        // Removals come first, so that a secret can be removed and added again with another target in one command.
        Remove(secrets, s, F.RmSecret, r => r.SecretName);
        Remove(configs, s, F.RmConfig, r => r.ConfigName);
        foreach ((string name, FileTarget file) in Read(s, F.Secret).Concat(Read(s, F.AddSecret)).ToList())
        {
            Secret? found = (await s.Control.ListSecretsAsync(new() { Filters = new() { Names = { name } } }, cancellationToken: ct)).Secrets.FirstOrDefault();
            var reference = new SecretReference
            {
                SecretId = found?.Id ?? throw new UserException($"secret not found: {name}"),
                SecretName = name,
                File = file,
            };
            ListFlags.Put(secrets, reference, r => $"{r.SecretName}:{r.File?.Name}");
        }
        foreach ((string name, FileTarget file) in Read(s, F.Config).Concat(Read(s, F.AddConfig)).ToList())
        {
            Config? found = (await s.Control.ListConfigsAsync(new() { Filters = new() { Names = { name } } }, cancellationToken: ct)).Configs.FirstOrDefault();
            var reference = new ConfigReference
            {
                ConfigId = found?.Id ?? throw new UserException($"config not found: {name}"),
                ConfigName = name,
                File = file,
            };
            ListFlags.Put(configs, reference, r => $"{r.ConfigName}:{r.File?.Name}");
        }
    }

    private static void Remove<T>(RepeatedField<T> references, Session s, Option<string[]> flag, Func<T, string> nameOf)
    {
        HashSet<string> names = [.. Read(s, flag).Select(r => r.Name)];
        foreach (T reference in references.Where(r => names.Contains(nameOf(r))).ToList())
        {
            references.Remove(reference);
        }
    }

    private static IEnumerable<(string Name, FileTarget File)> Read(Session s, Option<string[]> flag) => s.Given(flag).SelectMany(given =>
        LongForm.TryRead(given, flag.Name, "source", "src", "target", "uid", "gid", "mode") is { } fields
            ? [OfFields(fields, given, flag.Name)]
            : CsvLine.Split(given, flag.Name).Select(text => Short(text, flag.Name)));

    private static (string Name, FileTarget File) Short(string text, string flag)
    {
        string[] parts = text.Split(':', 2, StringSplitOptions.TrimEntries);
        if (parts.Any(p => p.Length == 0))
        {
            throw new UserException($"invalid argument \"{text}\" for {flag}: expected name[:target]");
        }

        // A target in a Windows container may begin with a drive letter and a colon.
        string[] more = parts[^1].Split(':');
        return more.Length == 1 || (more.Length == 2 && more[0].Length == 1 && more[1] is ['\\' or '/', ..])
            ? (parts[0], NewFile(parts[^1]))
            : throw new UserException(
                $"invalid argument \"{text}\" for {flag}: expected name[:target]; to give owner and mode write {flag} "
                + $"source={parts[0]},target={more[0]},uid=0,gid=0,mode=0400");
    }

    private static (string Name, FileTarget File) OfFields(List<KeyValuePair<string, string>> fields, string text, string flag)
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
                        : throw new UserException($"invalid argument \"{text}\" for {flag}: \"{value}\" is not a mode such as 0400");
                    break;
            }
        }
        return name.Length > 0 && file.Name.Length > 0
            ? (name, file)
            : throw new UserException($"invalid argument \"{text}\" for {flag}: source= is missing, or target= is empty");
    }

    private static FileTarget NewFile(string name) => new() { Name = name, Uid = "0", Gid = "0", Mode = DefaultMode };
}
