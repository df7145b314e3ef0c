using System.Globalization;
using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Compose.Model;
using Skep.Specs;
using Skep.Specs.Labels;
using Skep.Specs.Stacks;
using Skep.V1;

namespace Skep.Compose.Catalog;

/// <summary>Says what a package takes beyond its own stack, because an installer has not read its file.</summary>
internal sealed class PackageWarnings(StackSpec stack, Problems problems)
{
    public void Report(bool isUntested)
    {
        if (isUntested)
        {
            problems.Warning(new("", 0), "this is a template for Dokploy, which nobody has tested with Skep; it promises no upgrades");
        }
        foreach (ServiceSpec spec in stack.Services.Select(static service => service.Spec))
        {
            foreach (string finding in OfHost(spec).Concat(OfOtherObjects(spec)).Concat(OfSettings(spec)))
            {
                problems.Warning(LocationOf(spec), $"service {spec.Annotations.Name} {finding}");
            }
        }
    }

    private static IEnumerable<string> OfHost(ServiceSpec spec)
    {
        ContainerSpec container = spec.Task.Container;
        var labels = SkepLabels.Requested(spec);
        foreach (Mount mount in container.Mounts)
        {
            if (EngineApiMounts.BindsUsualSocket(mount) && labels[SkepLabels.EngineApi] is null)
            {
                yield return "gets the engine's socket, and so controls its node";
            }
            else if (mount.Type == Mount.Types.Type.Bind && mount.Source is not ("/etc/localtime" or "/etc/timezone"))
            {
                yield return $"{(mount.Readonly ? "reads" : "writes to")} {UserText.Short(mount.Source)} of its node";
            }
            else if (mount.VolumeOptions?.DriverConfig?.Options.Count > 0)
            {
                yield return $"mounts {UserText.Short(mount.Source)} with options of a driver, which can name any path of its node";
            }
        }
        if (labels.HostAccess != HostAccess.None || container.CapabilityAdd.Count > 0)
        {
            yield return "is privileged, or has devices, security options or added capabilities, and so may control its node";
        }
        if (spec.Endpoint.Ports.Count > 0)
        {
            yield return $"publishes ports on the nodes' addresses: {UserText.List(spec.Endpoint.Ports.Select(NumberOf))}";
        }

        static string NumberOf(PortConfig port) =>
            port.PublishedPort == 0 ? "any" : port.PublishedPort.ToString(CultureInfo.InvariantCulture);
    }

    private static IEnumerable<string> OfSettings(ServiceSpec spec)
    {
        List<string> passwords =
        [
            .. from variable in spec.Task.Container.Env.Select(static entry => entry.Split('=', 2))
               where variable is [_, { Length: > 0 }] && variable[0].EndsWith("PASSWORD", StringComparison.OrdinalIgnoreCase)
               where !SecretValues.NamesIn(variable[1]).Any() && variable[1].ToUpperInvariant() is not ("YES" or "NO" or "TRUE" or "FALSE")
               select UserText.Short(variable[0]),
        ];
        if (passwords.Count > 0)
        {
            yield return $"has a password that is not generated, and is visible in its spec: {UserText.List(passwords)}";
        }
        if (ImageReference.TryParse(spec.Task.Container.Image, out ImageReference? image) && image is { Tag: "latest", Digest: null })
        {
            yield return "names no version of its image; it keeps the present one until an upgrade";
        }
    }

    private IEnumerable<string> OfOtherObjects(ServiceSpec spec)
    {
        IEnumerable<string> secrets = SpecReferences.SecretsOf(spec.Task).Select(static secret => secret.Name)
            .Except(stack.Secrets.Select(static secret => secret.Annotations.Name));
        IEnumerable<string> configs = SpecReferences.ConfigsOf(spec.Task).Select(static config => config.Name)
            .Except(stack.Configs.Select(static config => config.Annotations.Name));
        IEnumerable<string> networks = SpecReferences.NetworksOf(spec).Select(static network => network.Target)
            .Except(stack.Networks.Select(static network => network.Annotations.Name)).Except([EngineNetworks.None]);
        IEnumerable<string> volumes = spec.Task.Container.Mounts.Where(static mount => mount.Type == Mount.Types.Type.Volume)
            .Select(static mount => mount.Source)
            .Where(name => name.Length > 0 && !name.StartsWith($"{stack.Name}_", StringComparison.Ordinal));
        return
        [
            .. Describe("secret", secrets), .. Describe("config", configs), .. Describe("network", networks),
            .. Describe("volume", volumes),
        ];

        static IEnumerable<string> Describe(string kind, IEnumerable<string> names) =>
            names.Select(name => $"uses the {kind} {UserText.Short(name)}, which is not the stack's own");
    }

    private Location LocationOf(ServiceSpec spec) =>
        StackLocations.Of(stack, "service", spec.Annotations.Name, "")?.Split(':') is [var file, var line]
            ? new(file, int.Parse(line, CultureInfo.InvariantCulture))
            : new("", 0);
}
