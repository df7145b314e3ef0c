using Docker.Swarmkit.V1;
using Google.Protobuf.Collections;
using Skep.V1;

namespace Skep.Specs.Templates;

/// <summary>Expands the templates in a spec: host name, environment and mounts. Source: moby/swarmkit template/expand.go.</summary>
public static class SpecTemplates
{
    /// <summary>Expands the templates of a container in place.</summary>
    /// <exception cref="TemplateException">A template is invalid; the message names the field.</exception>
    public static void Expand(ContainerSpec container, TemplateContext context)
    {
        container.Hostname = Expand(container.Hostname, "hostname", context);
        Expand(container.Env, context);
        Expand(container.Mounts, context);
    }

    /// <summary>Expands the templates of a process in place.</summary>
    /// <exception cref="TemplateException">A template is invalid; the message names the field.</exception>
    public static void Expand(ProcessSpec process, TemplateContext context)
    {
        process.Hostname = Expand(process.Hostname, "hostname", context);
        Expand(process.Env, context);
        Expand(process.Mounts, context);
    }

    private static void Expand(RepeatedField<string> env, TemplateContext context)
    {
        for (int i = 0; i < env.Count; i++)
        {
            string[] parts = env[i].Split('=', 2);
            if (parts.Length == 2)
            {
                env[i] = $"{parts[0]}={Expand(parts[1], $"env {parts[0]}", context)}";
            }
        }
    }

    private static void Expand(RepeatedField<Mount> mounts, TemplateContext context)
    {
        foreach (Mount mount in mounts)
        {
            mount.Source = Expand(mount.Source, "mount source", context);
            mount.Target = Expand(mount.Target, "mount target", context);
            Expand(mount.VolumeOptions?.Labels, "volume label", context);
            Expand(mount.VolumeOptions?.DriverConfig?.Options, "volume driver option", context);
        }
    }

    private static void Expand(MapField<string, string>? values, string field, TemplateContext context)
    {
        foreach ((string key, string value) in values?.ToList() ?? [])
        {
            values![key] = Expand(value, $"{field} {key}", context);
        }
    }

    private static string Expand(string text, string field, TemplateContext context)
    {
        try
        {
            return Template.Expand(text, context);
        }
        catch (TemplateException e)
        {
            throw new TemplateException($"expanding {field} failed: {e.Message}");
        }
    }
}
