using System.Globalization;
using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Skep.Api;
using Skep.Mesos;
using Skep.Offers.Holdings;
using Skep.Specs;
using Mode = Skep.Mesos.DockerInfo.Types.Network;

namespace Skep.Offers.Launching;

/// <summary>Translates a task with an image to a container.</summary>
internal static class ContainerSpecs
{
    private const double MaxCheckSeconds = 24 * 3600;

    /// <exception cref="LaunchRefusedException">Skep cannot run the container, or must not.</exception>
    public static void Fill(SwarmTask task, TaskInfo info, PortSet ports, Launcher launcher)
    {
        bool isDocker = info.Container.Type == ContainerInfo.Types.Type.Docker;
        DockerInfo docker = (isDocker ? info.Container.Docker : null) ?? new() { Image = info.Container.Mesos?.Image?.Docker?.Name ?? "" };
        if (!ImageReference.TryParse(docker.Image, out _))
        {
            throw new LaunchRefusedException($"'{UserText.Short(docker.Image)}' is not a valid Docker image name");
        }
        // A framework has no labels that would entitle it to one, and a node's engine may already have the image.
        if (ClusterImage.Is(docker.Image))
        {
            throw new LaunchRefusedException($"frameworks cannot use the cluster's images ({ClusterImage.Domain}): use a registry");
        }
        if (docker.Privileged)
        {
            throw new LaunchRefusedException("Skep does not run privileged containers: add capabilities with the parameter cap-add");
        }
        ContainerSpec container = task.Spec.Container = new()
        {
            Image = docker.Image,
            Env = { TaskSpecs.EnvironmentOf(info.Command) },
            User = info.Command.User,
            Hostname = TaskSpecs.Literal(info.Container.Hostname),
            Mounts = { info.Container.Volumes.Select(MountOf) },
            Healthcheck = HealthOf(info.HealthCheck),
            StopGracePeriod = TaskSpecs.GraceOf(info, usualSeconds: 5),
        };
        if (info.Command.Shell || (!isDocker && info.Command.HasValue))
        {
            container.Command.Add(TaskSpecs.ArgumentsOf(info.Command));
        }
        else
        {
            container.Args.Add(info.Command.Value.Length > 0 ? info.Command.Arguments.Prepend(info.Command.Value) : info.Command.Arguments);
        }
        foreach (Pair parameter in docker.Parameters)
        {
            Apply(container, parameter);
        }
        CheckPermissions(container, launcher);
        Connect(task, docker, ports, launcher);
    }

    private static void Apply(ContainerSpec container, Pair parameter)
    {
        string[] pair = parameter.Value.Split('=', 2);
        switch (parameter.Key)
        {
            case "env" when pair is [{ Length: > 0 } name, var value]:
                container.Env.Add($"{name}={TaskSpecs.Literal(value)}");
                break;
            case "label" when pair[0].Length > 0:
                container.Labels[pair[0]] = pair.ElementAtOrDefault(1) ?? "";
                break;
            case "user":
                container.User = parameter.Value;
                break;
            case "hostname":
                container.Hostname = TaskSpecs.Literal(parameter.Value);
                break;
            case "workdir":
                container.Dir = parameter.Value;
                break;
            case "cap-add":
                container.CapabilityAdd.Add(parameter.Value);
                break;
            case "cap-drop":
                container.CapabilityDrop.Add(parameter.Value);
                break;
            default:
                throw new LaunchRefusedException(
                    $"Skep does not accept the parameter '{UserText.Short(parameter.Key)}' in this form: expected env (NAME=VALUE), label, "
                    + "user, hostname, workdir, cap-add or cap-drop");
        }
    }

    // Only a number proves that a user is not root: an image can give any name the id 0.
    private static void CheckPermissions(ContainerSpec container, Launcher launcher)
    {
        if (!int.TryParse(container.User.Split(':')[0], NumberStyles.None, CultureInfo.InvariantCulture, out int id) || id == 0)
        {
            launcher.RequireRoot("a container that may run as root", "set command.user to a number other than 0");
        }
        if (container.Mounts.Count + container.CapabilityAdd.Count > 0)
        {
            const string What = "a container with volumes or added capabilities";
            launcher.RequireHost(What, "leave them out");
            launcher.RequireRoot(What, "leave them out");
        }
    }

    private static Mount MountOf(ContainerVolume volume)
    {
        var mount = new Mount { Target = TaskSpecs.Literal(volume.ContainerPath), Readonly = volume.Mode == ContainerVolume.Types.Mode.Ro };
        string path = volume.Source?.HostPath?.Path ?? volume.HostPath;
        if (!volume.ContainerPath.StartsWith('/') || (volume.Source?.DockerVolume is null && !path.StartsWith('/')))
        {
            throw new LaunchRefusedException("a volume needs an absolute container_path, and an absolute host path or a Docker volume");
        }
        if (volume.Source?.DockerVolume is { } named)
        {
            (mount.Type, mount.Source) = (Mount.Types.Type.Volume, TaskSpecs.Literal(named.Name));
            mount.VolumeOptions = named.Driver.Length > 0 ? new() { DriverConfig = new() { Name = named.Driver } } : null;
        }
        else
        {
            (mount.Type, mount.Source) = (Mount.Types.Type.Bind, TaskSpecs.Literal(path));
        }
        return mount;
    }

    private static HealthConfig? HealthOf(HealthCheck? check) => check switch
    {
        null => null,
        { Command: null } or { Http: not null } or { Tcp: not null } =>
            throw new LaunchRefusedException("Skep runs only health checks of the type COMMAND"),
        _ => new()
        {
            Test = { TaskSpecs.ArgumentsOf(check.Command).Prepend("CMD") },
            Interval = Time(check.IntervalSeconds),
            Timeout = Time(check.TimeoutSeconds),
            StartPeriod = Time(check.DelaySeconds) + Time(check.GracePeriodSeconds),
            Retries = (int)Math.Min(check.ConsecutiveFailures, int.MaxValue),
        },
    };

    private static Duration Time(double seconds) => seconds is >= 0 and <= MaxCheckSeconds
        ? Duration.FromTimeSpan(TimeSpan.FromSeconds(seconds))
        : throw new LaunchRefusedException($"its health_check has a time of {seconds} s: expected 0 to {MaxCheckSeconds}");

    private static void Connect(SwarmTask task, DockerInfo docker, PortSet ports, Launcher launcher)
    {
        if (docker.Network == Mode.Bridge)
        {
            TaskSpecs.Publish(task, docker.PortMappings.Select(mapping => PortOf(mapping, ports)));
            return;
        }
        if (docker.Network != Mode.Host || docker.PortMappings.Count > 0)
        {
            throw new LaunchRefusedException("expected the network HOST without port_mappings, or the network BRIDGE");
        }
        Network host = launcher.HostNetwork ?? throw new LaunchRefusedException("the cluster has no network 'host': use BRIDGE");
        task.Spec.Networks.Add(new NetworkAttachmentConfig { Target = host.Id });
        task.Networks.Add(new NetworkAttachment { Network = host });
        TaskSpecs.Publish(task, TaskSpecs.OnHost(ports));
    }

    private static PortConfig PortOf(PortMapping mapping, PortSet ports) =>
        mapping.HostPort > PortSet.LastPort || !ports.Contains(PortSet.Of([mapping.HostPort]))
            ? throw new LaunchRefusedException($"the host_port {mapping.HostPort} is not among the task's ports {ports}")
        : mapping.ContainerPort is 0 or > PortSet.LastPort
            ? throw new LaunchRefusedException($"the container_port {mapping.ContainerPort} is not between 1 and {PortSet.LastPort}")
        : new()
        {
            PublishedPort = mapping.HostPort,
            TargetPort = mapping.ContainerPort,
            Protocol = mapping.Protocol.ToLowerInvariant() switch
            {
                "" or "tcp" => PortConfig.Types.Protocol.Tcp,
                "udp" => PortConfig.Types.Protocol.Udp,
                _ => throw new LaunchRefusedException($"'{UserText.Short(mapping.Protocol)}' is not a valid protocol: expected tcp or udp"),
            },
        };
}
