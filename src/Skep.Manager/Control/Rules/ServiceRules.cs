using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Specs;
using Skep.Specs.Templates;

namespace Skep.Manager.Control.Rules;

/// <summary>Validates service specs without looking at other objects.</summary>
internal static class ServiceRules
{
    /// <summary>The maximum number of tasks in a service. A cluster runs far fewer, and far more would overload it.</summary>
    public const ulong MaxReplicas = 1_000_000;

    private const uint MaxPort = 65_535;

    /// <summary>Checks a complete spec.</summary>
    public static void Check(ServiceSpec? spec)
    {
        if (spec is null)
        {
            throw Refusal.Invalid();
        }
        Names.CheckDnsName(spec.Annotations);
        if (spec.Annotations.Labels.TryGetValue(RolePaths.Label, out string? role) && RolePaths.Fault(role) is { } fault)
        {
            throw Refusal.Invalid($"label {RolePaths.Label}: {fault}");
        }
        if (spec.Annotations.Labels.TryGetValue(NamedVolumes.Label, out string? volumes) && volumes != NamedVolumes.PerNode)
        {
            throw Refusal.Invalid(
                $"label {NamedVolumes.Label} is {Refusal.Quote(UserText.Short(volumes))}: expected {NamedVolumes.PerNode}, which lets "
                + "volumes start empty on any node; without the label, tasks stay with their volumes");
        }
        CheckTemplates(spec);
        TaskRules.Check(spec.Task);
        CheckMode(spec);
        if (IsJob(spec))
        {
            if (spec.Update is not null)
            {
                throw Refusal.Invalid("Jobs may not have an update config");
            }
        }
        else
        {
            CheckUpdate(spec.Update, "update");
            CheckUpdate(spec.Rollback, "rollback");
        }
        CheckEndpoint(spec.Endpoint);
        if (spec.Task.Generic?.Kind == NodeTraits.ProcessRuntime)
        {
            CheckHostPorts(spec.Endpoint);
        }
    }

    // Expands the templates for an example task, so that the user learns of a mistake immediately. The example has ids and a host name of
    // the maximum length, because a template may take a part of them.
    private static void CheckTemplates(ServiceSpec spec)
    {
        string id = new('0', Ids.Length);
        bool hasSlots = spec.ModeCase is not (ServiceSpec.ModeOneofCase.Global or ServiceSpec.ModeOneofCase.GlobalJob);
        var context = new TemplateContext(
            new SwarmTask { Id = id, ServiceId = id, NodeId = id, Slot = hasSlots ? 1UL : 0, ServiceAnnotations = spec.Annotations },
            new NodeDescription { Hostname = new('n', 64), Platform = new() { Architecture = "x86_64", Os = "linux" } });
        try
        {
            if (spec.Task?.Container is { } container)
            {
                SpecTemplates.Expand(container.Clone(), context);
            }
            else if (GenericRuntimeRules.ProcessOf(spec.Task) is { } process)
            {
                SpecTemplates.Expand(process, context);
            }
        }
        catch (TemplateException e)
        {
            throw Refusal.Invalid(e.Message);
        }
    }

    /// <summary>Whether the service is a job, whose tasks run to completion.</summary>
    public static bool IsJob(ServiceSpec spec) =>
        spec.ModeCase is ServiceSpec.ModeOneofCase.ReplicatedJob or ServiceSpec.ModeOneofCase.GlobalJob;

    private static void CheckMode(ServiceSpec spec)
    {
        switch (spec.ModeCase)
        {
            case ServiceSpec.ModeOneofCase.Replicated:
                CheckCount(spec.Replicated.Replicas, "Number of replicas must be non-negative", "Number of replicas");
                break;
            case ServiceSpec.ModeOneofCase.Global or ServiceSpec.ModeOneofCase.GlobalJob:
                break;
            case ServiceSpec.ModeOneofCase.ReplicatedJob:
                CheckCount(spec.ReplicatedJob.MaxConcurrent, "Maximum concurrent jobs must not be negative", "Maximum concurrent jobs");
                CheckCount(spec.ReplicatedJob.TotalCompletions, "Total completed jobs must not be negative", "Total completed jobs");
                break;
            default:
                throw Refusal.Invalid("Unrecognized service mode");
        }
    }

    // Clients in languages without unsigned numbers send -1 as the highest unsigned number.
    private static void CheckCount(ulong count, string negative, string what)
    {
        if (count > long.MaxValue)
        {
            throw Refusal.Invalid(negative);
        }
        if (count > MaxReplicas)
        {
            throw Refusal.Invalid($"{what} must be at most {MaxReplicas}, not {count}");
        }
    }

    private static void CheckUpdate(UpdateConfig? config, string word)
    {
        if (config is null)
        {
            return;
        }
        DurationRules.CheckNotNegative(config.Delay, $"TaskSpec: {word}-delay", $"TaskSpec: {word}-delay cannot be negative");
        DurationRules.CheckNotNegative(config.Monitor, $"TaskSpec: {word}-monitor", $"TaskSpec: {word}-monitor cannot be negative");
        if (config.MaxFailureRatio is not (>= 0 and <= 1))
        {
            throw Refusal.Invalid($"TaskSpec: {word}-maxfailureratio cannot be less than 0 or bigger than 1");
        }
        EnumRules.CheckKnown(config.FailureAction, $"TaskSpec: {word} failure action");
        EnumRules.CheckKnown(config.Order, $"TaskSpec: {word} order");
    }

    private static void CheckEndpoint(EndpointSpec? endpoint)
    {
        if (endpoint is null)
        {
            return;
        }
        EnumRules.CheckKnown(endpoint.Mode, "EndpointSpec: mode");
        var published = new HashSet<(uint, PortConfig.Types.Protocol)>();
        foreach (PortConfig port in endpoint.Ports)
        {
            EnumRules.CheckKnown(port.Protocol, "EndpointSpec: protocol");
            EnumRules.CheckKnown(port.PublishMode, "EndpointSpec: publish mode");
            if (port.TargetPort is 0 or > MaxPort || port.PublishedPort > MaxPort)
            {
                throw Refusal.Invalid(
                    $"EndpointSpec: port {port.PublishedPort}:{port.TargetPort} is out of range: a target port is 1 to 65535, a "
                    + "published one 0 to 65535");
            }
            if (endpoint.Mode == EndpointSpec.Types.ResolutionMode.Dnsrr && port.PublishMode == PortConfig.Types.PublishMode.Ingress)
            {
                throw Refusal.Invalid("EndpointSpec: port published with ingress mode can't be used with dnsrr mode");
            }
            if (port.PublishedPort != 0 && !published.Add((port.PublishedPort, port.Protocol)))
            {
                throw Refusal.Invalid("EndpointSpec: duplicate published ports provided");
            }
        }
    }

    // Every node would reject the task, because a process listens directly on the host's ports.
    private static void CheckHostPorts(EndpointSpec? endpoint)
    {
        PortConfig? led = endpoint?.Ports.FirstOrDefault(p =>
            p.PublishMode == PortConfig.Types.PublishMode.Host && p.PublishedPort != 0 && p.PublishedPort != p.TargetPort);
        if (led is not null)
        {
            throw Refusal.Invalid(
                $"EndpointSpec: port {led.PublishedPort} in host mode cannot lead to {led.TargetPort}, because a process listens on the "
                + "host itself; publish the port that it listens on, or use ingress mode");
        }
    }
}
