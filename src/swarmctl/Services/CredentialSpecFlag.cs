using Docker.Swarmkit.V1;
using Swarmctl.Connection;
using Swarmctl.Flags;
using F = Swarmctl.Services.ServiceFlags;

namespace Swarmctl.Services;

/// <summary>
/// The managed service account of a Windows container: from a file or the registry of the node, or from a config of the cluster.
/// </summary>
internal static class CredentialSpecFlag
{
    public static async Task MergeAsync(Session s, ContainerSpec container, CancellationToken ct)
    {
        if (!s.Has(F.CredentialSpec))
        {
            return;
        }

        // If only the engine reads a config (its runtime is set), an earlier credential spec has added it.
        foreach (ConfigReference old in container.Configs.Where(c => c.Runtime is not null).ToList())
        {
            container.Configs.Remove(old);
        }
        Privileges privileges = container.Privileges ?? new();
        privileges.CredentialSpec = await ReadAsync(s, container, s.Text(F.CredentialSpec, ""), ct);
        container.Privileges = privileges.Equals(new()) ? null : privileges;
    }

    private static async Task<Privileges.Types.CredentialSpec?> ReadAsync(
        Session s, ContainerSpec container, string text, CancellationToken ct)
    {
        switch (text.Split("://", 2))
        {
            case [""]:
                return null;
            case ["file", { Length: > 0 } file]:
                return new() { File = file };
            case ["registry", { Length: > 0 } key]:
                return new() { Registry = key };
            case ["config", { Length: > 0 } name]:
                Config config = await s.ConfigAsync(name, ct);
                container.Configs.Add(
                    new ConfigReference { ConfigId = config.Id, ConfigName = config.Spec.Annotations.Name, Runtime = new() });
                return new() { Config = config.Id };
            default:
                throw new UserException(
                    $"invalid argument \"{text}\" for {F.CredentialSpec.Name}: expected config://NAME, file://NAME or registry://NAME");
        }
    }
}
