using Skep.V1;

namespace Skep.Manager.Endpoints.Table;

/// <summary>
/// The ports of each service to which routers connect: those of its routes, and those that other routes ask to authenticate.
/// </summary>
internal sealed class RoutedPorts
{
    private readonly Dictionary<string, (string ServiceId, uint Port)[]> _usedBy = new(StringComparer.Ordinal);
    private readonly Dictionary<string, SortedDictionary<uint, int>> _uses = new(StringComparer.Ordinal);

    /// <summary>In ascending order.</summary>
    public uint[] Of(string serviceId) => _uses.TryGetValue(serviceId, out SortedDictionary<uint, int>? ports) ? [.. ports.Keys] : [];

    /// <summary>Replaces the routes of a service.</summary>
    /// <returns>The IDs of the services whose ports have changed.</returns>
    public List<string> Set(string serviceId, IEnumerable<HttpRoute> routes)
    {
        _usedBy.Remove(serviceId, out (string ServiceId, uint Port)[]? before);
        (string ServiceId, uint Port)[] after =
            [.. routes.Where(static r => r.Problem == "").SelectMany(r => TargetsOf(serviceId, r)).Distinct()];
        if (after.Length > 0)
        {
            _usedBy[serviceId] = after;
        }
        var previous = after.Concat(before ?? []).Select(static target => target.ServiceId).Distinct().ToDictionary(static id => id, Of);
        Array.ForEach(after, target => Count(target.ServiceId, target.Port, +1));
        Array.ForEach(before ?? [], target => Count(target.ServiceId, target.Port, -1));
        return [.. previous.Keys.Where(id => !previous[id].SequenceEqual(Of(id)))];
    }

    private static IEnumerable<(string, uint)> TargetsOf(string serviceId, HttpRoute route) => route.Middlewares
        .Where(static step => step.ForwardAuth?.ServiceId.Length > 0)
        .Select(static step => (step.ForwardAuth.ServiceId, Port: (uint)new Uri(step.ForwardAuth.Address).Port))
        .Append((serviceId, route.Port)).Where(static target => target.Port > 0);

    private void Count(string serviceId, uint port, int change)
    {
        SortedDictionary<uint, int> ports = _uses.GetValueOrDefault(serviceId) ?? (_uses[serviceId] = []);
        ports[port] = ports.GetValueOrDefault(port) + change;
        if (ports[port] == 0)
        {
            ports.Remove(port);
        }
        if (ports.Count == 0)
        {
            _uses.Remove(serviceId);
        }
    }
}
