using System.Text;
using Skep.Api;
using Skep.Compose.Schema;
using Skep.Specs;
using Skep.Specs.Labels;
using Skep.Specs.Notations;
using Skep.Specs.Validation;

namespace Skep.Compose.Translation;

/// <summary>The keys that change how a container is isolated from its host.</summary>
internal static class HostKeys
{
    // Adding an option parses those that the service has already, so their number bounds the time.
    private const int MaxPerStack = 2000;

    public static void Apply(ServiceDraft service)
    {
        if (service["privileged"].Flag == true)
        {
            Set(service, service["privileged"], () => HostOptions.SetPrivileged(service.Spec, true));
        }
        foreach (Setting device in service["devices"].Items)
        {
            string source = device["source"].Text ?? "";
            string notation = $"{source}:{device["target"].Text ?? source}:{device["permissions"].Text ?? "rwm"}";
            Set(service, device, () => HostOptions.AddDevice(service.Spec, notation));
        }
        foreach (Setting option in service["security_opt"].Items)
        {
            Set(service, option, () =>
            {
                if (WithProfile(service.Stack, option) is { } notation)
                {
                    HostOptions.AddSecurityOption(service.Spec, notation);
                }
            });
        }

        foreach (Setting rule in service["device_cgroup_rules"].Items)
        {
            Add(service, rule, SkepLabels.DeviceRules, rule.Text ?? "");
        }
        RequestDevices(service, service["gpus"], implied: ["gpu"]);
        RequestDevices(service, service["deploy"]["resources"]["reservations"]["devices"], implied: []);
        if (service["runtime"] is { IsSet: true, Text: not "runc" } runtime)
        {
            Add(service, runtime, SkepLabels.Runtime, runtime.Text ?? "");
        }
        else
        {
            Ignore(service["runtime"], "", "runc");
        }
        ShareNamespace(service, "cgroup", "cgroup", "private");
        ShareNamespace(service, "cgroupns_mode", "cgroup", "private");
        ShareNamespace(service, "ipc", "ipc", "private", "shareable");
        ShareNamespace(service, "pid", "pid");
        ShareNamespace(service, "uts", "uts");
        Ignore(service["isolation"], "only Windows has other kinds of isolation; remove the key", "default");
        Ignore(service["userns_mode"], "the engine chooses the user namespace; configure it there, and remove the key", "host");
    }

    /// <summary>Applies a host option, and records its line for the labels that it adds.</summary>
    public static void Set(ServiceDraft service, Setting origin, Action set)
    {
        // A range of ports that exceeds a limit would otherwise give an error for each port.
        if (service.HasInvalidHostOption)
        {
            return;
        }
        if (++service.Stack.HostOptionCount > MaxPerStack)
        {
            service.Keys.Error($"the stack has more than {MaxPerStack} devices, security options and ports with an address; use fewer");
            return;
        }
        service.HasInvalidHostOption = !origin.Try(set);
        foreach (ServiceLabel label in SkepLabels.All.Where(label => service.Spec.Annotations.Labels.ContainsKey(label.Name)))
        {
            service.For($"annotations.labels.{label.Name}", origin);
        }
    }

    private static void Add(ServiceDraft service, Setting origin, ServiceLabel label, string entry) =>
        Set(service, origin, () => HostOptions.Add(service.Spec, label, entry));

    private static void ShareNamespace(ServiceDraft service, string key, string name, params string[] harmless)
    {
        if (service[key].Text == "host")
        {
            Add(service, service[key], SkepLabels.HostNamespaces, name);
            return;
        }
        Ignore(service[key], "expected host; tasks cannot share this namespace with each other", harmless);
    }

    private static void RequestDevices(ServiceDraft service, Setting requests, string[] implied)
    {
        foreach (Setting keys in requests.Items)
        {
            List<string> ids = [.. keys["device_ids"].Texts];
            long count = keys["count"].Integer ?? DeviceRequest.All;
            var request = new DeviceRequest([.. keys["capabilities"].Texts.Union(implied)], keys["driver"].Text ?? "", count, ids);
            Add(service, keys, SkepLabels.DeviceRequests, $"{request}");
        }
    }

    // The harmless values are what an engine does unless it is configured otherwise.
    private static void Ignore(Setting key, string advice, params string[] harmless)
    {
        if (harmless.Contains(key.Text))
        {
            key.Warning("ignored: the default of the node's engine applies");
        }
        else if (key.IsSet)
        {
            key.Error($"{UserText.Quote(UserText.Short(key.Text ?? ""))} is not supported: {advice}");
        }
    }

    // A seccomp option names a file, and nodes need its content.
    private static string? WithProfile(StackDraft stack, Setting option)
    {
        if (SecurityOptionSyntax.ProfileFileOf(option.Text ?? "") is not { } path)
        {
            return option.Text ?? "";
        }
        return stack.Read(Paths.Join(stack.Project.Directory, path), ServiceRules.MaxSpecBytes, option) is { } profile
            ? $"seccomp={Encoding.UTF8.GetString(profile)}"
            : null;
    }
}
