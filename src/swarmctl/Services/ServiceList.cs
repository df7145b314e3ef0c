using System.CommandLine;
using Docker.Swarmkit.V1;
using Skep.Specs.Labels;
using Swarmctl.Connection;
using Swarmctl.Flags;
using Swarmctl.Output;

namespace Swarmctl.Services;

/// <summary>Filters and prints a list of services.</summary>
internal static class ServiceList
{
    public static readonly Option<bool> Quiet = CommonFlags.Quiet("Only display IDs");
    public static readonly FilterFlag Filter = new("id", "label", "mode", "name");

    /// <param name="cells">The row of a service, given its task count as text.</param>
    public static async Task WriteAsync(
        Session s, Func<Task<IEnumerable<Service>>> fetch, string[] header, Func<Service, string, string?[]> cells, CancellationToken ct)
    {
        Filters filters = Filter.Read(s);
        List<ServiceSpec.ModeOneofCase> modes = [.. filters.Choices<ServiceSpec.ModeOneofCase>("mode")];
        List<Service> services = [.. (await fetch())
            .Where(x => filters.Match(x.Id, x.Spec?.Annotations) && (modes.Count == 0 || modes.Contains(x.Spec?.ModeCase ?? default)))
            .OrderBy(x => x.Spec?.Annotations?.Name, StringComparer.Ordinal)];
        if (s.Json)
        {
            s.WriteJson(services);
            return;
        }
        if (s.Flags.GetValue(Quiet))
        {
            services.ForEach(x => s.Output.WriteLine(x.Id));
            return;
        }
        Dictionary<string, string> counts = await ServiceCount.ReadAsync(s, services, ct);
        if (s.Flags.GetValue(WideColumns.Flag))
        {
            Func<Service, string[]> more = await WideColumns.ReadAsync(s, ct);
            s.WriteList(
                services, [.. header, .. WideColumns.Header], x => [.. cells(x, counts[x.Id]).Select(static c => c ?? ""), .. more(x)]);
            return;
        }

        // Scripts read SwarmKit's columns, so the ports are added only to a list that has bound ones.
        bool addsPorts = !header.Contains("Ports") && services.Exists(static x => SkepLabels.Of(x)[SkepLabels.Ports] is not null);
        TabText table = TabText.ForList().Header(addsPorts ? [.. header, "Ports"] : header);
        services.ForEach(x => table.Line(string.Join('\t', cells(x, counts[x.Id])) + (addsPorts ? $"\t{PortText.Of(x)}" : "")));
        s.Output.Write(table);
    }
}
