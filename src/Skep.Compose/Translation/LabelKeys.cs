using Skep.Specs.Labels;
using Skep.Specs.Routes;

namespace Skep.Compose.Translation;

/// <summary>The labels of a service and of its containers.</summary>
internal static class LabelKeys
{
    private const StringComparison AnyCase = StringComparison.OrdinalIgnoreCase;

    public static void Apply(ServiceDraft service)
    {
        Setting own = service["deploy"]["labels"], ofContainers = service["labels"];
        IDictionary<string, string> labels = service.Spec.Annotations.Labels;
        service.Container.Labels.Add(service.Stack.Labels(ofContainers));
        service.Spec.Annotations.Labels.Add(service.Stack.Labels(own));

        // Managers and Traefik's Swarm provider read only the service's labels, and Compose has only those of containers.
        List<Setting> all = [.. own.Entries, .. ofContainers.Entries];
        foreach (Setting label in all.Where(static label => IsSkeps(label.Key) || IsTraefiks(label.Key)))
        {
            if (!labels.TryAdd(label.Key, label.Text ?? "") && labels[label.Key] != (label.Text ?? ""))
            {
                label.Warning("applies only to the containers: the service has the value from deploy.labels");
            }
            if (IsSkeps(label.Key))
            {
                service.For($"annotations.labels.{label.Key}", label);
            }
        }

        // They mean nothing on a container, and changing them there would replace the tasks.
        service.Container.Labels.Remove(SkepLabels.Route.Name);
        service.Container.Labels.Remove(SkepLabels.RouteCertificate.Name);
        service.Container.Labels.Remove(SkepLabels.RouteMiddlewares.Name);
        service.Container.Labels.Remove(SkepLabels.RouteTimeout.Name);
        service.Container.Labels.Remove(SkepLabels.Schedule.Name);
        service.Container.Labels.Remove(SkepLabels.TimeZone.Name);
        CronjobLabels.Apply(service);

        TraefikPort.Detect(service);
        bool needsPort = !ImagePort.IsNeeded(service.Spec.Annotations, service.Spec.Task)
            && !labels.Any(static label => IsTraefiks(label.Key) && (label.Key.Contains(".loadbalancer.server.", AnyCase)
            || (label.Key.Equals("traefik.enable", AnyCase) && label.Value.Equals("false", AnyCase))));
        if (needsPort && all.Find(static label => IsTraefiks(label.Key) && label.Key.Contains(".routers.", AnyCase)) is { } router)
        {
            router.Warning(
                "Traefik cannot detect the port of a service; add the label traefik.http.services.NAME.loadbalancer.server.port");
        }
    }

    /// <summary>The secret that a service names as the certificate of its routes, as the file has it; null if there is none.</summary>
    public static string? CertificateOf(ServiceDraft service) => service["deploy"]["labels"].Entries.Concat(service["labels"].Entries)
        .FirstOrDefault(static label => label.Key == SkepLabels.RouteCertificate.Name)?.Text;

    private static bool IsSkeps(string key) => key.StartsWith(SkepLabels.Prefix, StringComparison.Ordinal);

    private static bool IsTraefiks(string key) => key.StartsWith("traefik.", AnyCase);
}
