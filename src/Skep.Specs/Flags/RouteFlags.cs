using Docker.Swarmkit.V1;
using Skep.Specs.Labels;
using Skep.Specs.Notations;
using F = Skep.Specs.Flags.ServiceFlags;

namespace Skep.Specs.Flags;

/// <summary><c>--route</c> and <c>--route-certificate</c>.</summary>
internal static class RouteFlags
{
    public static void Merge(GivenFlags flags, ServiceSpec spec)
    {
        if (F.Route.FirstGiven(flags) is { } given)
        {
            List<RouteEntry> routes = [.. SkepLabels.Requested(spec).Routes];
            F.Route.Merge(
                flags,
                routes,
                flag => flags.Values(flag, RouteEntry.Parse),
                route => route.Site,
                parseRemoved: text => CsvLine.Split(text).Select(entry => RouteEntry.ParseSite(entry).Site));
            Write(spec, SkepLabels.Route, CsvLine.Join(routes.Distinct().Select(static route => $"{route}")), given);
        }
        if (flags.Has(F.RouteCertificate))
        {
            Write(spec, SkepLabels.RouteCertificate, flags.Text(F.RouteCertificate, ""), F.RouteCertificate);
        }
    }

    private static void Write(ServiceSpec spec, ServiceLabel label, string value, Flag flag)
    {
        if (value == "")
        {
            spec.Annotations.Labels.Remove(label.Name);
        }
        else
        {
            spec.Annotations.Labels[label.Name] =
                label.Validate!(value) is { } error ? throw new FlagException(flag, $"invalid {flag.Name}: {error}") : value;
        }
    }
}
