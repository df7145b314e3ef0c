using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Mesos;
using Skep.Specs;
using Skep.Specs.Notations;

namespace Skep.Offers.Launching;

/// <summary>Applies a task's Docker parameters, which are flags of <c>docker run</c>.</summary>
internal static class DockerParameters
{
    private const string VolumeDriver = "volume-driver";

    /// <exception cref="LaunchRefusedException">A parameter is unknown or invalid.</exception>
    public static void Apply(ServiceSpec spec, ContainerNetworks networks, IEnumerable<Pair> parameters)
    {
        Dictionary<string, Action<string>> setters = SettersFor(spec, spec.Task.Container, networks);
        foreach (Pair parameter in parameters.OrderBy(static p => p.Key == VolumeDriver))
        {
            string subject = $"the parameter '{UserText.Short(parameter.Key)}'";
            Action<string> set = setters.GetValueOrDefault(parameter.Key)
                ?? throw new LaunchRefusedException($"Skep does not accept {subject}: expected one of {string.Join(", ", setters.Keys)}");
            try
            {
                set(parameter.Value);
            }
            catch (NotationException e)
            {
                throw new LaunchRefusedException($"{subject} is invalid: {e.Reason}");
            }
        }
    }

    private static Dictionary<string, Action<string>> SettersFor(ServiceSpec spec, ContainerSpec c, ContainerNetworks networks) => new()
    {
        ["add-host"] = value => c.Hosts.Add(HostSyntax.Parse(value)),
        ["cap-add"] = c.CapabilityAdd.Add,
        ["cap-drop"] = c.CapabilityDrop.Add,
        ["device"] = value => HostOptions.AddDevice(spec, value),
        ["dns"] = value => (c.DnsConfig ??= new()).Nameservers.Add(value),
        ["dns-search"] = value => (c.DnsConfig ??= new()).Search.Add(value),
        ["entrypoint"] = value => c.Command.Add(c.Command.Count == 0 ? value : throw Invalid(value, "command.shell to be false")),
        ["env"] = value => c.Env.Add($"{Split(value).Name}={TaskSpecs.Literal(Split(value).Value)}"),
        ["group-add"] = c.Groups.Add,
        ["hostname"] = value => c.Hostname = TaskSpecs.Literal(value),
        ["init"] = value => c.Init = bool.TryParse(value, out bool isOn) ? isOn : throw Invalid(value, "true or false"),
        ["label"] = value => Put(c.Labels, value.Contains('=') ? value : $"{value}="),
        ["log-driver"] = value => (spec.Task.LogDriver ??= new()).Name = value,
        ["log-opt"] = value => Put((spec.Task.LogDriver ??= new()).Options, value),
        ["net"] = value => networks.Names = [value],
        ["net-alias"] = networks.Aliases.Add,
        ["network"] = value => networks.Names = [value],
        ["network-alias"] = networks.Aliases.Add,
        ["pids-limit"] = value => c.PidsLimit = long.TryParse(value, out long limit) ? limit : throw Invalid(value, "a number"),
        ["security-opt"] = value => HostOptions.AddSecurityOption(spec, value),
        ["shm-size"] = value => HostOptions.SetShmSize(spec, ResourceSyntax.ParseSize(value)),
        ["stop-signal"] = value => c.StopSignal = value,
        ["sysctl"] = value => Put(c.Sysctls, value),
        ["tmpfs"] = value => c.Mounts.Add(MountSyntax.ParseTmpfs(TaskSpecs.Literal(value))),
        ["ulimit"] = value => c.Ulimits.Add(UlimitSyntax.Parse(value)),
        ["user"] = value => c.User = value,
        ["volume"] = value => c.Mounts.Add(VolumeOf(TaskSpecs.Literal(value))),
        [VolumeDriver] = value => c.Mounts.Where(m => m.Type == Mount.Types.Type.Volume && value is not ("" or "local")).ToList()
            .ForEach(volume => volume.VolumeOptions ??= new() { DriverConfig = new() { Name = value } }),
        ["workdir"] = value => c.Dir = value,
    };

    private static Mount VolumeOf(string value) => value.Split(':') switch
    {
        [var target] => new() { Type = Mount.Types.Type.Volume, Target = target },
        [var source, var target, .. ([] or ["ro" or "rw"]) and var mode] => new()
        {
            Type = source.StartsWith('/') ? Mount.Types.Type.Bind : Mount.Types.Type.Volume,
            Source = source,
            Target = target,
            Readonly = mode is ["ro"],
        },
        _ => throw Invalid(value, "[SOURCE:]TARGET[:ro]"),
    };

    private static (string Name, string Value) Split(string pair) =>
        pair.Split('=', 2) is [{ Length: > 0 } name, var value] ? (name, value) : throw Invalid(pair, "NAME=VALUE");

    private static void Put(Google.Protobuf.Collections.MapField<string, string> map, string pair) =>
        map[Split(pair).Name] = Split(pair).Value;

    private static NotationException Invalid(string value, string expected) => new(value, $"expected {expected}");
}
