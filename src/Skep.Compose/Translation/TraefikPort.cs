using System.Globalization;

namespace Skep.Compose.Translation;

/// <summary>Traefik detects the port of a container, as Compose users expect, but a service must name it in a label.</summary>
internal static class TraefikPort
{
    private const StringComparison AnyCase = StringComparison.OrdinalIgnoreCase;
    private const string Routers = "traefik.http.routers.", Services = "traefik.http.services.", Port = ".loadbalancer.server.port";

    /// <summary>If the containers' labels have a router and the service has one TCP port, adds it where the labels lack one.</summary>
    public static void Detect(ServiceDraft service)
    {
        if (!service.Container.Labels.Keys.Any(static key => key.StartsWith(Routers, AnyCase)) || OnlyPort(service) is not { } port)
        {
            return;
        }
        IDictionary<string, string> labels = service.Spec.Annotations.Labels;
        HashSet<string> keys = new(labels.Keys, StringComparer.OrdinalIgnoreCase);
        string[] defined = [.. labels.Keys.Where(static key => key.StartsWith(Services, AnyCase))
            .Select(static key => key[Services.Length..].Split('.')[0]).Order(StringComparer.Ordinal)];
        foreach (string name in defined.DefaultIfEmpty(service.Name))
        {
            if (!keys.Contains($"{Services}{name}.loadbalancer.server.url") && keys.Add($"{Services}{name}{Port}"))
            {
                labels[$"{Services}{name}{Port}"] = port;
            }
        }
    }

    private static string? OnlyPort(ServiceDraft service)
    {
        IEnumerable<string> published = service["ports"].Items.Select(static keys => $"{keys["target"].Text}/{keys["protocol"].Text}");
        string[] ports = [.. service["expose"].Texts.Concat(published).Select(static text => text.ToLowerInvariant().Split('/'))
            .Where(static parts => parts is [_] or [_, "" or "tcp"]).Select(static parts => parts[0]).Distinct()];
        return ports is [var only] && ushort.TryParse(only, NumberStyles.None, CultureInfo.InvariantCulture, out ushort port) && port > 0
            ? only
            : null;
    }
}
