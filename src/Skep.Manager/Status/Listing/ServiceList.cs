using Skep.Api;
using Skep.Manager.Why;
using Skep.Specs;
using Skep.V1;

namespace Skep.Manager.Listing;

internal static class ServiceList
{
    /// <summary>One page. Only its services are explained.</summary>
    /// <param name="usage">Returns what the services use. It is called only to sort by that.</param>
    public static ServiceRows Of(ServiceRowsRequest request, ClusterDigest digest, Func<IReadOnlyList<UsageRow>> usage)
    {
        var used = new Lazy<Dictionary<string, UsageFigures?>>(
            () => usage().ToDictionary(static row => row.Id, static UsageFigures? (row) => row.Used));
        var paging = new Paging(request.Search, request.Offset, request.Limit);
        var scope = new LabelScope(request.AnyLabel);
        List<ServiceDigest> found = digest
            .Services(s => (request.ServiceId.Length == 0 || s.Id == request.ServiceId) && scope.Allows(s.Spec.Annotations))
            .FindAll(s => !(request.OnlyTroubled && s.HasConverged) && (paging.MatchesAll || Matches(s, paging)));
        IEnumerable<ServiceDigest> sorted = found
            .OrderBy(static s => s.Rank)
            .ThenBy(static s => s.Name, StringComparer.OrdinalIgnoreCase);
        sorted = RowOrder.By(
            sorted,
            request.Sort,
            ("name", static s => s.Name.ToLowerInvariant()),
            ("state", static s => s.Rank),
            ("tasks", static s => s.Count.RunningTasks),
            ("failures", static s => s.Failures),
            ("image", static s => RowParts.ImageOf(s.Service.Spec.Task)),
            ("cpu", s => used.Value.GetValueOrDefault(s.Service.Id)?.CpuCores ?? 0),
            ("memory", s => used.Value.GetValueOrDefault(s.Service.Id)?.MemoryBytes ?? 0),
            ("updated", static s => s.Service.Meta.UpdatedAt?.ToDateTimeOffset()));
        sorted = sorted.OrderBy(s => request.ByStack ? StackLabels.StackOf(s.Service.Spec.Annotations) : null, StringComparer.Ordinal);
        var explainer = new ServiceExplainer(digest.Snapshot());
        return new()
        {
            Rows = { paging.Page(sorted).Select(s => Row(s, explainer)) },
            Total = (uint)found.Count,
            Troubled = (uint)found.Count(static s => !s.HasConverged),
        };
    }

    /// <summary>The name, state and counts of a service.</summary>
    public static ServiceRow Counts(ServiceDigest s) => new()
    {
        Id = s.Service.Id,
        Name = s.Name,
        State = s.State,
        WantedTasks = s.Wanted,
        RunningTasks = s.Count.RunningTasks,
        CompletedTasks = s.Count.CompletedTasks,
        LostTasks = s.Count.LostTasks,
        Crashes = s.Crashes,
        Failures = s.Failures,
        Schedule = s.Schedule,
    };

    private static bool Matches(ServiceDigest s, Paging paging) => paging.Matches(
        s.Name, s.Service.Id, s.State.ToString(), RowParts.ImageOf(s.Service.Spec.Task), RowParts.LabelText(s.Service.Spec.Annotations));

    /// <summary>The whole row of a service.</summary>
    public static ServiceRow Row(ServiceDigest s, ServiceExplainer explainer)
    {
        ServiceRow row = Counts(s);
        row.Labels.Add(s.Service.Spec.Annotations.Labels);
        row.Mode = ObjectNames.ModeOf(s.Service.Spec);
        row.Image = RowParts.ImageOf(s.Service.Spec.Task);
        row.Reason = s.HasConverged ? null : RowParts.InShort(explainer.ReasonFor(s));
        row.Headline = explainer.HeadlineOf(s, row.Reason);
        row.IsDown = s.IsDown;
        row.Ports.Add(s.Service.Endpoint?.Ports ?? []);
        row.CreatedAt = s.Service.Meta.CreatedAt;
        row.UpdatedAt = s.Service.Meta.UpdatedAt;
        return row;
    }
}
