using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Api;
using Skep.Specs.Labels;
using Skep.Specs.Templates;

namespace Skep.Specs.Validation;

/// <summary>Validates service specs without looking at other objects.</summary>
public static class ServiceRules
{
    /// <summary>The maximum number of tasks in a service. A cluster runs far fewer, and far more would overload it.</summary>
    public const ulong MaxReplicas = 1_000_000;

    /// <summary>
    /// The maximum size of a spec. A service stores its previous spec too, and it and each of its tasks must fit into one transaction.
    /// </summary>
    public const int MaxSpecBytes = 750 * 1024;

    private const uint MaxPort = 65_535;

    public static SpecErrors Check(ServiceSpec? spec)
    {
        var errors = new SpecErrors();
        if (errors.IsMissing(spec))
        {
            return errors;
        }
        NameRules.CheckDnsName(spec.Annotations?.Name, errors);
        int size = spec.CalculateSize();
        errors.AddIf(
            size > MaxSpecBytes,
            "",
            $"the spec has {size} bytes, and the limit is {MaxSpecBytes}: move large values into configs or secrets",
            StatusCode.ResourceExhausted);
        foreach (ServiceLabel label in SkepLabels.All)
        {
            if (spec.Annotations?.Labels.GetValueOrDefault(label.Name) is { } value && label.Validate?.Invoke(value) is { } error)
            {
                errors.Add($"annotations.labels.{label.Name}", error);
            }
        }
        if (spec.Replicated?.Replicas > 0 && spec.Annotations?.Labels.GetValueOrDefault(StackLabels.StoppedFor) is { } successor)
        {
            errors.Add(
                "replicated.replicas",
                $"a deployment has stopped this service, because {UserText.Short(successor)} writes to its volume: deploy the "
                + $"earlier file with --prune, or remove that service and then the label {StackLabels.StoppedFor}");
        }
        UsesRules.Check(spec, errors);
        EngineApiRules.Check(spec, errors);
        HostOptionRules.Check(spec, errors);
        ScheduleRules.Check(spec, errors);
        ReplicaRules.Check(spec, errors);
        CheckTemplates(spec, errors);
        TaskRules.Check(spec.Task ?? new(), errors.At("task"));
        CheckMode(spec, errors);
        if (spec.IsJob())
        {
            errors.AddIf(spec.Update is not null, "update", "Jobs may not have an update config");
        }
        else
        {
            CheckUpdate(spec.Update ?? new(), "update", errors.At("update"));
            CheckUpdate(spec.Rollback ?? new(), "rollback", errors.At("rollback"));
        }
        CheckEndpoint(spec.Endpoint ?? new(), errors.At("endpoint"));
        if (spec.Task?.Generic?.Kind == NodeTraits.ProcessRuntime)
        {
            CheckHostPorts(spec.Endpoint, errors.At("endpoint"));
        }
        return errors;
    }

    // Expands the templates for an example task, so that the user learns of a mistake immediately. The example has ids and a host name of
    // the maximum length, because a template may take a part of them.
    private static void CheckTemplates(ServiceSpec spec, SpecErrors errors)
    {
        string id = new('0', Ids.Length);
        var context = new TemplateContext(
            new SwarmTask { Id = id, ServiceId = id, NodeId = id, Slot = spec.IsGlobal() ? 0 : 1UL, ServiceAnnotations = spec.Annotations },
            new NodeDescription { Hostname = new('n', 64), Platform = new() { Architecture = "x86_64", Os = "linux" } });
        try
        {
            if (spec.Task?.Container is { } container)
            {
                SpecTemplates.Expand(container.Clone(), context);
            }
            else if (ProcessRuntime.Of(spec.Task) is { } process)
            {
                SpecTemplates.Expand(process, context);
            }
        }
        catch (TemplateException e)
        {
            errors.Add("task", e.Message);
        }
    }

    private static void CheckMode(ServiceSpec spec, SpecErrors errors)
    {
        switch (spec.ModeCase)
        {
            case ServiceSpec.ModeOneofCase.Replicated:
                CheckCount(spec.Replicated.Replicas, "Number of replicas", "must be non-negative", errors.At("replicated.replicas"));
                break;
            case ServiceSpec.ModeOneofCase.Global or ServiceSpec.ModeOneofCase.GlobalJob:
                break;
            case ServiceSpec.ModeOneofCase.ReplicatedJob:
                SpecErrors job = errors.At("replicated_job");
                CheckCount(spec.ReplicatedJob.MaxConcurrent, "Maximum concurrent jobs", "must not be negative", job.At("max_concurrent"));
                CheckCount(
                    spec.ReplicatedJob.TotalCompletions, "Total completed jobs", "must not be negative", job.At("total_completions"));
                break;
            default:
                errors.Add("", "Unrecognized service mode");
                break;
        }
    }

    // Clients in languages without unsigned numbers send -1 as the highest unsigned number.
    private static void CheckCount(ulong count, string what, string negative, SpecErrors errors)
    {
        if (count > long.MaxValue)
        {
            errors.Add("", $"{what} {negative}");
        }
        else if (count > MaxReplicas)
        {
            errors.Add("", $"{what} must be at most {MaxReplicas}, not {count}");
        }
    }

    private static void CheckUpdate(UpdateConfig config, string word, SpecErrors errors)
    {
        errors.CheckNotNegative(config.Delay, "delay", $"TaskSpec: {word}-delay");
        errors.CheckNotNegative(config.Monitor, "monitor", $"TaskSpec: {word}-monitor");
        if (config.MaxFailureRatio is not (>= 0 and <= 1))
        {
            errors.Add("max_failure_ratio", $"TaskSpec: {word}-maxfailureratio cannot be less than 0 or bigger than 1");
        }
        errors.CheckKnown(config.FailureAction, "failure_action", $"TaskSpec: {word} failure action");
        errors.CheckKnown(config.Order, "order", $"TaskSpec: {word} order");
    }

    private static void CheckEndpoint(EndpointSpec endpoint, SpecErrors errors)
    {
        errors.CheckKnown(endpoint.Mode, "mode", "EndpointSpec: mode");
        var published = new HashSet<(uint, PortConfig.Types.Protocol)>();
        foreach ((PortConfig port, SpecErrors at) in errors.Each("ports", endpoint.Ports))
        {
            at.CheckKnown(port.Protocol, "protocol", "EndpointSpec: protocol");
            at.CheckKnown(port.PublishMode, "publish_mode", "EndpointSpec: publish mode");
            if (port.TargetPort is 0 or > MaxPort || port.PublishedPort > MaxPort)
            {
                at.Add(
                    "",
                    $"EndpointSpec: port {port.PublishedPort}:{port.TargetPort} is out of range: a target port is 1 to 65535, a "
                    + "published one 0 to 65535");
            }
            if (endpoint.Mode == EndpointSpec.Types.ResolutionMode.Dnsrr && port.PublishMode == PortConfig.Types.PublishMode.Ingress)
            {
                at.Add("publish_mode", "EndpointSpec: port published with ingress mode can't be used with dnsrr mode");
            }
            if (port.PublishedPort != 0 && !published.Add((port.PublishedPort, port.Protocol)))
            {
                at.Add("published_port", "EndpointSpec: duplicate published ports provided");
            }
        }
    }

    // Every node would reject the task, because a process listens directly on the host's ports.
    private static void CheckHostPorts(EndpointSpec? endpoint, SpecErrors errors)
    {
        PortConfig? led = endpoint?.Ports.FirstOrDefault(p =>
            p.PublishMode == PortConfig.Types.PublishMode.Host && p.PublishedPort != 0 && p.PublishedPort != p.TargetPort);
        if (led is not null)
        {
            errors.Add(
                "ports",
                $"EndpointSpec: port {led.PublishedPort} in host mode cannot map to {led.TargetPort}, because a process listens on the "
                + "host itself; publish the port that it listens on, or use ingress mode");
        }
    }
}
