using Docker.Swarmkit.V1;
using Google.Protobuf.Collections;
using Skep.Specs.Notations;
using F = Skep.Specs.Flags.ServiceFlags;

namespace Skep.Specs.Flags;

/// <summary>The flags that add secrets and configs to a task, and remove them.</summary>
internal static class ReferenceFlags
{
    public static void Merge(GivenFlags flags, RepeatedField<SecretReference> secrets, RepeatedField<ConfigReference> configs)
    {
        // Removals come first, so that a secret can be removed and added again with another target in one command.
        Remove(secrets, flags, F.RmSecret, r => r.SecretName);
        Remove(configs, flags, F.RmConfig, r => r.ConfigName);
        foreach ((Flag flag, string name, FileTarget file) in Read(flags, F.Secret, F.AddSecret))
        {
            string id = flags.Secrets.Find(name)?.Id ?? throw new FlagException(flag, $"secret not found: {name}");
            ListFlags.Put(secrets, new() { SecretId = id, SecretName = name, File = file }, r => $"{r.SecretName}:{r.File?.Name}");
        }
        foreach ((Flag flag, string name, FileTarget file) in Read(flags, F.Config, F.AddConfig))
        {
            string id = flags.Configs.Find(name)?.Id ?? throw new FlagException(flag, $"config not found: {name}");
            ListFlags.Put(configs, new() { ConfigId = id, ConfigName = name, File = file }, r => $"{r.ConfigName}:{r.File?.Name}");
        }
    }

    public static IEnumerable<(Flag Flag, string Name, FileTarget File)> Read(GivenFlags flags, params Flag[] read) =>
        read.SelectMany(flag => flags.Entries(flag, ReferenceSyntax.Parse), (flag, reference) => (flag, reference.Name, reference.File));

    private static void Remove<T>(RepeatedField<T> references, GivenFlags flags, Flag flag, Func<T, string> nameOf)
    {
        HashSet<string> names = [.. Read(flags, flag).Select(r => r.Name)];
        foreach (T reference in references.Where(r => names.Contains(nameOf(r))).ToList())
        {
            references.Remove(reference);
        }
    }
}
