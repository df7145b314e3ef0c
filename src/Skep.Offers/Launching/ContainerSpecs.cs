using System.Globalization;
using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Skep.Api;
using Skep.Mesos;
using Skep.Offers.Holdings;
using Skep.Specs;
using Skep.Specs.Labels;

namespace Skep.Offers.Launching;

/// <summary>Translates a task with an image to a container.</summary>
internal static class ContainerSpecs
{
    private const string Sandbox = FrameworkTasks.Sandbox;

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
        ContainerSpec container = task.Spec.Container = new()
        {
            Image = docker.Image,
            Env = { TaskSpecs.EnvironmentOf(info, launcher, $"MESOS_SANDBOX={Sandbox}", "MESOS_CONTAINER_NAME={{.Task.Name}}") },
            User = info.Command.User,
            Hostname = TaskSpecs.Literal(info.Container.Hostname),
            Mounts = { info.Container.Volumes.Select(MountOf) },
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

        var spec = new ServiceSpec { Annotations = new() { Name = "task" }, Task = new() { Container = container }, Replicated = new() };
        HostOptions.SetPrivileged(spec, docker.Privileged);
        var networks = new ContainerNetworks(info.Container, docker);
        DockerParameters.Apply(spec, networks, docker.Parameters);
        networks.Connect(task, ports, launcher);

        // HOST is Mesos's default, and needs no permission.
        spec.Task.Networks.Add(task.Spec.Networks.Where(n => n.Target != launcher.HostNetwork?.Id));
        CheckPermissions(spec, launcher);
        launcher.Admit(spec);

        (task.ServiceAnnotations, task.LogDriver) = (spec.Annotations, spec.Task.LogDriver);
        task.SpecVersion = spec.Annotations.Labels.Count > 0 ? LabelLevel.Record(0, SkepLabels.Level) : null;
        AddSandbox(container, info.Command);
    }

    private static void AddSandbox(ContainerSpec container, CommandInfo command)
    {
        if (!container.Mounts.Any(static m => $"{Sandbox}/".StartsWith($"{m.Target.TrimEnd('/')}/", StringComparison.Ordinal)))
        {
            container.Mounts.Add(new Mount { Type = Mount.Types.Type.Volume, Target = Sandbox });
        }
        if (command.Uris.Count > 0 && container.Command.Count == 0)
        {
            throw new LaunchRefusedException(
                "uris cannot be fetched before the image's own entrypoint: set command.shell, or the parameter entrypoint");
        }
        string[] whole = [.. Fetcher.PrefixFor(command), .. container.Command];
        container.Command.Clear();
        container.Command.Add(whole);
    }

    // Only a number proves that a user is not root: an image can give any name the id 0.
    private static void CheckPermissions(ServiceSpec spec, Launcher launcher)
    {
        ContainerSpec container = spec.Task.Container;
        if (!int.TryParse(container.User.Split(':')[0], NumberStyles.None, CultureInfo.InvariantCulture, out int id) || id == 0)
        {
            launcher.RequireRoot("a container that may run as root", "set command.user to a number other than 0");
        }
        if (container.Mounts.Any(static m => m.Type != Mount.Types.Type.Tmpfs) || container.CapabilityAdd.Count > 0
            || SkepLabels.Requested(spec).HostAccess != HostAccess.None)
        {
            const string What = "a container that is privileged, or has volumes, devices, security options or added capabilities,";
            launcher.RequireHost(What, "leave them out");
            launcher.RequireRoot(What, "leave them out");
        }
    }

    private static Mount MountOf(ContainerVolume volume)
    {
        var mount = new Mount { Target = TaskSpecs.Literal(volume.ContainerPath), Readonly = volume.Mode == ContainerVolume.Types.Mode.Ro };
        string path = volume.Source?.DockerVolume?.Name ?? volume.Source?.HostPath?.Path ?? volume.HostPath;
        if (!volume.ContainerPath.StartsWith('/') || (volume.Source?.DockerVolume is null && !path.StartsWith('/')))
        {
            throw new LaunchRefusedException("a volume needs an absolute container_path, and an absolute host path or a Docker volume");
        }
        if (volume.Source?.DockerVolume is { } named && !path.StartsWith('/'))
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
}
