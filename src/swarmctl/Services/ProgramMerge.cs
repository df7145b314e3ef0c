using System.CommandLine;
using Docker.Swarmkit.V1;
using Skep.Specs;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Flags;
using Swarmctl.Tasks;
using F = Swarmctl.Services.ServiceFlags;

namespace Swarmctl.Services;

/// <summary>What a task runs: a container, or with <c>--runtime process</c> a program of the host.</summary>
internal static class ProgramMerge
{
    private static readonly Option[] ForContainers =
    [
        F.Image, F.Tty, F.OpenStdin, F.Init, F.Volume, F.Npipe, F.Isolation, F.CredentialSpec, F.WithRegistryAuth, .. HealthFlags.All,
        .. ((ListFlags[])[F.ContainerLabel, F.Dns, F.DnsOption, F.DnsSearch, F.Host, F.Sysctl]).SelectMany(l => l.Single.Append(l.All)),
    ];

    public static async Task MergeAsync(Session s, TaskSpec task, CancellationToken ct)
    {
        bool asksForProcess = s.Has(F.Runtime) && Choice.Of(s, F.Runtime, "container", "process") == "process";
        ProcessSpec? process = ProcessRuntime.TryUnpack(task) ?? (asksForProcess ? new ProcessSpec() : null);
        if (process is not null)
        {
            await MergeAsync(s, task, process, ct);
        }
        else if (task.RuntimeCase is TaskSpec.RuntimeOneofCase.None or TaskSpec.RuntimeOneofCase.Container)
        {
            await MergeAsync(s, task.Container ??= new(), ct);
            ContainerMerge.Merge(s, task.Container);
            await CredentialSpecFlag.MergeAsync(s, task.Container, ct);
        }
    }

    private static async Task MergeAsync(Session s, TaskSpec task, ProcessSpec process, CancellationToken ct)
    {
        if (ForContainers.FirstOrDefault(s.Has) is { } unfit)
        {
            throw new UserException($"{unfit.Name} applies only to containers, not to tasks with --runtime process");
        }
        ContainerSpec settings = ProcessForm.ToContainer(process);
        await MergeAsync(s, settings, ct);
        process.Take(settings);
        task.Generic = ProcessRuntime.Pack(process);

        // The dispatcher finds the secrets and configs of a task with a generic runtime in this list.
        task.ResourceReferences.Clear();
        task.ResourceReferences.AddRange(
            process.Secrets.Select(r => new ResourceReference { ResourceId = r.SecretId, ResourceType = ResourceType.Secret }));
        task.ResourceReferences.AddRange(
            process.Configs.Select(r => new ResourceReference { ResourceId = r.ConfigId, ResourceType = ResourceType.Config }));
    }

    // The settings that containers and processes share.
    private static async Task MergeAsync(Session s, ContainerSpec program, CancellationToken ct)
    {
        Set(s, F.Command, program.Command);
        if (s.Has(F.Entrypoint))
        {
            program.Command.Clear();
            program.Command.AddRange(ShellWords.Split(s.Text(F.Entrypoint, ""), F.Entrypoint.Name));
        }
        Set(s, F.Args, program.Args);
        EnvFlags.Merge(s, program.Env);
        program.Hostname = s.Text(F.Hostname, program.Hostname);
        program.User = s.Text(F.User, program.User);
        F.Group.Merge(s, program.Groups, s.Values, g => g);
        program.Dir = s.Text(F.Dir, program.Dir);
        program.ReadOnly = s.Switch(F.ReadOnly, program.ReadOnly);
        program.OomScoreAdj = s.Number(F.OomScoreAdj, program.OomScoreAdj);
        program.PidsLimit = s.Number(F.PidsLimit, program.PidsLimit);
        program.StopSignal = s.Text(F.StopSignal, program.StopSignal);
        program.StopGracePeriod = s.Time(F.StopGracePeriod, program.StopGracePeriod);
        MountFlags.Merge(s, program.Mounts);
        F.Ulimit.Merge(
            s,
            program.Ulimits,
            flag => s.Values(flag).Select(v => UlimitFlag.Parse(v, flag.Name)),
            u => u.Name,
            keyOfRemoved: ListFlags.NameOf);
        CapabilityFlags.Merge(s, program.CapabilityAdd, program.CapabilityDrop);
        await ReferenceFlags.MergeAsync(s, program.Secrets, program.Configs, ct);
    }

    private static void Set(Session s, Option<string[]> flag, Google.Protobuf.Collections.RepeatedField<string> words)
    {
        if (s.Has(flag))
        {
            words.Clear();
            words.AddRange(s.Values(flag));
        }
    }
}
