using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.V1;
using static Skep.Api.UserText;

namespace Skep.Specs.Validation;

/// <summary>
/// Validates tasks that are not containers. The payload of `process` is checked; those of other runtimes are passed on unchanged.
/// </summary>
internal static class GenericRuntimeRules
{
    public static void Check(TaskSpec spec, SpecErrors errors)
    {
        GenericRuntimeSpec generic = spec.Generic;
        if (generic.Kind.Length < 3)
        {
            errors.Add("generic.kind", $"Generic runtime: Invalid name {Quote(generic.Kind)}");
        }
        if (generic.Kind.ToLowerInvariant() is ObjectNames.ContainerRuntime or ObjectNames.AttachmentRuntime)
        {
            errors.Add("generic.kind", $"Generic runtime: {Quote(generic.Kind)} is a reserved name");
        }
        if (generic.Payload is not { } payload)
        {
            errors.Add("generic.payload", "Generic runtime is missing payload");
        }
        else if (payload.TypeUrl.Length == 0)
        {
            errors.Add("generic.payload", "Generic runtime is missing payload type");
        }
        else if (payload.Value.IsEmpty)
        {
            errors.Add("generic.payload", "Generic runtime has an empty payload");
        }
        else if (ProcessRuntime.Of(spec) is { } process)
        {
            CheckProcess(process, errors.At("process"));
            CheckReferenced(spec, ResourceType.Secret, SpecReferences.SecretsOf(spec), errors);
            CheckReferenced(spec, ResourceType.Config, SpecReferences.ConfigsOf(spec), errors);
        }
        else if (generic.Kind == NodeTraits.ProcessRuntime && payload.Is(ProcessSpec.Descriptor))
        {
            errors.Add("generic.payload", $"Generic runtime: payload of {generic.Kind} cannot be read: it is not valid protobuf");
        }
        else if (generic.Kind == NodeTraits.ProcessRuntime)
        {
            errors.Add(
                "generic.payload",
                $"Generic runtime: payload of {generic.Kind} is {Quote(payload.TypeUrl)}, not a {ProcessSpec.Descriptor.FullName}");
        }
    }

    private static void CheckProcess(ProcessSpec process, SpecErrors errors)
    {
        if (process.Command.Concat(process.Args).FirstOrDefault() is null or "")
        {
            errors.Add("command", "ProcessSpec: a command must be provided");
        }
        ContainerRules.CheckEnv(process.Env, "ProcessSpec", errors);
        if (process.Dir.Length > 0 && !process.Dir.StartsWith('/'))
        {
            errors.Add("dir", $"ProcessSpec: dir {Quote(process.Dir)} is not an absolute path");
        }
        errors.CheckNotNegative(process.StopGracePeriod, "stop_grace_period", "ProcessSpec: stop grace period");
        ContainerRules.CheckUlimits(process.Ulimits, "ProcessSpec", errors);
        ContainerRules.CheckOomScore(process.OomScoreAdj, "ProcessSpec", errors);
        MountRules.Check(process.Mounts, errors);
        if (process.Mounts.FirstOrDefault(m => m.Type is not Mount.Types.Type.Bind and not Mount.Types.Type.Tmpfs) is { } mount)
        {
            errors.Add(
                "mounts",
                $"ProcessSpec: mount {mount.Target} is a {WireNames.Of(mount.Type)}; a process can only have BIND and TMPFS mounts");
        }
        ReferenceRules.CheckSecrets(process.Secrets, errors);
        ReferenceRules.CheckConfigs(process.Configs, "", errors);
    }

    // Every dispatcher, SwarmKit's too, sends a task only the secrets and configs in its resource references.
    private static void CheckReferenced(TaskSpec spec, ResourceType type, IEnumerable<(string Id, string Name)> wanted, SpecErrors errors)
    {
        HashSet<string> listed = [.. spec.ResourceReferences.Where(r => r.ResourceType == type).Select(static r => r.ResourceId)];
        foreach ((string id, string name) in wanted)
        {
            if (!listed.Contains(id))
            {
                errors.Add(
                    "resource_references",
                    $"ProcessSpec: {WireNames.Of(type).ToLowerInvariant()} {name} is not in the task's resource references, "
                    + "so no node would get it");
            }
        }
    }
}
