using Docker.Swarmkit.V1;
using Skep.Specs.Notations;
using F = Skep.Specs.Flags.ServiceFlags;

namespace Skep.Specs.Flags;

/// <summary>
/// The managed service account of a Windows container: from a file or the registry of the node, or from a config of the cluster.
/// </summary>
internal static class CredentialSpecFlag
{
    public static void Merge(GivenFlags flags, ContainerSpec container)
    {
        if (!flags.Has(F.CredentialSpec))
        {
            return;
        }

        // If only the engine reads a config (its runtime is set), an earlier credential spec has added it.
        foreach (ConfigReference old in container.Configs.Where(c => c.Runtime is not null).ToList())
        {
            container.Configs.Remove(old);
        }
        Privileges privileges = container.Privileges ?? new();
        privileges.CredentialSpec = flags.Value(F.CredentialSpec, CredentialSpecSyntax.Parse, null);
        if (privileges.CredentialSpec is { Config: { Length: > 0 } key })
        {
            (string id, string name) = flags.Configs.Find(key) ?? throw new FlagException(F.CredentialSpec, $"config {key} not found");
            container.Configs.Add(new ConfigReference { ConfigId = id, ConfigName = name, Runtime = new() });
            privileges.CredentialSpec.Config = id;
        }
        container.Privileges = privileges.Equals(new()) ? null : privileges;
    }
}
