using Docker.Swarmkit.V1;
using Skep.Specs;
using Skep.Specs.Labels;
using Skep.Specs.Notations;
using Engine = Docker.DotNet.Models;

namespace Skep.Agent.Executors.Docker;

/// <summary>A container's privileged mode, devices, security options, runtime and namespaces of the host.</summary>
internal static class ContainerHostOptions
{
    public static void AddTo(Engine.HostConfig host, SwarmTask task)
    {
        if (task.Spec.Container.Privileges?.CredentialSpec is { SourceCase: not Privileges.Types.CredentialSpec.SourceOneofCase.None })
        {
            throw new TaskRejectedException("credential spec: only Windows supports it");
        }

        var labels = SkepLabels.Of(task);
        host.Privileged = labels.IsPrivileged;
        if (labels.DeviceMappings is { Count: > 0 } devices)
        {
            host.Devices =
            [
                .. devices.Select(device => new Engine.DeviceMapping
                {
                    // The engine skips a privileged container's device whose two paths are spelled the same, even if it is missing.
                    PathOnHost = host.Privileged && device.Source == device.Target ? $"/{device.Source}" : device.Source,
                    PathInContainer = device.Target,
                    CgroupPermissions = device.Permissions,
                }),
            ];
        }

        AddNamespaces(host, labels.SharedNamespaces);
        host.Runtime = labels[SkepLabels.Runtime]!;
        host.DeviceCgroupRules = labels.DeviceCgroupRules is { Count: > 0 } rules ? [.. rules] : null!;
        host.DeviceRequests = labels.RequestedDevices is { Count: > 0 } requests ? [.. requests.Select(Convert)] : null!;

        List<string> options = [.. HostOptions.SecurityOptionsOf(task.Spec.Container, labels)];
        if (options.Remove(SecurityOptionSyntax.UnconfinedPaths))
        {
            // Docker's command line implements this option, not the engine.
            (host.MaskedPaths, host.ReadonlyPaths) = ([], []);
        }

        host.SecurityOpt = options.Count > 0 ? options : null!;
    }

    /// <summary>Rejects a profile or label for a security module that the machine lacks, because the engine would ignore it.</summary>
    public static async Task RequireModulesAsync(SwarmTask task, EngineClient engine, CancellationToken ct)
    {
        List<string> options = [.. SkepLabels.Of(task).SecurityOptions.Where(static option => ModuleOf(option) is not null)];
        if (options.Count == 0)
        {
            return;
        }

        Engine.SystemInfoResponse info;
        try
        {
            info = await engine.CallAsync(static (client, token) => client.System.GetSystemInfoAsync(token), ct);
        }
        catch (EngineException e)
        {
            throw new TaskTemporaryException(e.Message, e);
        }

        HashSet<string> enabled = [.. (info.SecurityOptions ?? []).Select(static feature => feature.Split(',')[0])];
        if (options.Find(option => !enabled.Contains($"name={ModuleOf(option)!.ToLowerInvariant()}")) is { } ignored)
        {
            throw new TaskRejectedException(
                $"security option {ignored}: this node's engine does not use {ModuleOf(ignored)}; enable it, constrain the service to "
                + "nodes that have it, or remove the option");
        }
    }

    /// <summary>Explains an error of the engine that concerns a device; null for other errors.</summary>
    public static string? WhyDeviceFailed(SwarmTask task, EngineException error) =>
        SkepLabels.Of(task).DeviceMappings.FirstOrDefault(device =>
            error.Message.Contains($"device \"{device.Source}\"", StringComparison.Ordinal)
            || error.Message.Contains($"device \"/{device.Source}\"", StringComparison.Ordinal)) is { } failed
            ? $"device {failed.Source} is not available on this node ({error.Message.Split(": ")[^1]}): attach it, or constrain the "
                + "service to the nodes that have it"
            : null;

    private static void AddNamespaces(Engine.HostConfig host, IReadOnlyList<string> shared)
    {
        (host.CgroupnsMode, host.IpcMode, host.PidMode, host.UTSMode) = (ModeOf("cgroup"), ModeOf("ipc"), ModeOf("pid"), ModeOf("uts"));

        string ModeOf(string name) => shared.Contains(name) ? "host" : null!;
    }

    private static Engine.DeviceRequest Convert(DeviceRequest request) => new()
    {
        Driver = request.Driver,
        Count = request.Count,
        DeviceIDs = [.. request.Ids],
        Capabilities = [[.. request.Capabilities]],
    };

    private static string? ModuleOf(string option) => option.Split('=', 2) switch
    {
        ["apparmor", not "unconfined"] => "AppArmor",
        ["label", not ("disable" or "nested")] => "SELinux",
        _ => null,
    };
}
