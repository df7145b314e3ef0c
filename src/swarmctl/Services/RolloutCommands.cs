using System.CommandLine;
using System.Globalization;
using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Specs;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Flags;
using Swarmctl.Output;
using Client = Skep.V1.Rollouts.RolloutsClient;

namespace Swarmctl.Services;

/// <summary><c>swarmctl service revisions</c>, <c>rollback</c> and <c>promote</c>.</summary>
internal static class RolloutCommands
{
    private const string LastHealthy = "last-healthy";

    private static readonly Argument<string[]> Words = CommandFactory.Words("service ID");
    private static readonly Option<bool> Values = new("--values") { Description = "Show variables and command lines in the changes" };
    private static readonly Option<string> To = CommonFlags.Text("--to", $"Restore this revision: a number, or {LastHealthy}", "revision");
    private static readonly Option<bool> DryRun = new("--dry-run") { Description = "With --to: show the changes, and make none" };
    private static readonly Option<bool> Force = new("--force") { Description = "Promote even if the canaries are not healthy" };

    public static Command Revisions() =>
        CommandFactory.Make("revisions", "List the kept revisions of a service, newest first", ListAsync, Words, Values);

    public static Command RollBack() => CommandFactory.Make(
        "rollback", "Restore the spec that a service had before its last update, or a revision", RollBackAsync,
        [Words, To, DryRun, .. FollowFlags.All]);

    public static Command Promote() =>
        CommandFactory.Make("promote", "Continue an update that waits with canaries", PromoteAsync, [Words, Force, .. FollowFlags.All]);

    private static async Task ListAsync(Session s, CancellationToken ct)
    {
        Service service = await s.ServiceAsync(s.One(Words, "service ID missing"), ct);
        var request = new ListRevisionsRequest { ServiceId = service.Id, WithValues = s.Flags.GetValue(Values) };
        IList<Revision> revisions = (await ClientOf(s).ListRevisionsAsync(request, cancellationToken: ct).OrUnsupportedAsync()).Revisions;
        if (s.Json)
        {
            s.WriteJson(revisions);
            return;
        }
        TabText table = TabText.ForList().Header("Revision", "Deployed", "Author", "State", "Details");
        foreach (Revision revision in revisions)
        {
            string cells = $"{revision.Number}\t{HumanTime.Ago(revision.CreatedAt, s.Now)}\t{OneLine.Of(revision.Author)}\t"
                + revision.State.ToString().ToLowerInvariant();
            foreach ((int line, string detail) in Details(revision).Where(static d => d.Length > 0).DefaultIfEmpty("").Index())
            {
                table.Line($"{(line == 0 ? cells : "\t\t\t")}\t{OneLine.Of(detail)}");
            }
        }
        s.Output.Write(table);
    }

    private static string[] Details(Revision revision) =>
    [
        revision.Message,
        revision.Restores > 0 ? $"restores revision {revision.Restores}" : "",
        revision.Deployment > 0 ? $"deployment {revision.Deployment} of its stack" : "",
        revision.WhyNotRestorable.Length > 0 ? $"cannot be restored: {revision.WhyNotRestorable}" : "",
        .. revision.Changes.Select(ChangeText.Of),
    ];

    private static async Task RollBackAsync(Session s, CancellationToken ct)
    {
        TimeSpan? wait = FollowFlags.Read(s);
        string name = s.One(Words, "service ID missing");
        ulong? number = s.Flags.GetValue(To) switch
        {
            null => s.Flags.GetValue(DryRun) ? throw new UserException("--dry-run requires --to") : null,
            LastHealthy => 0,
            var text when ulong.TryParse(text, CultureInfo.InvariantCulture, out ulong given) && given > 0 => given,
            var text => throw new UserException($"invalid argument \"{text}\" for --to: expected a revision's number, or {LastHealthy}"),
        };
        if (s.Flags.GetValue(DryRun))
        {
            Show(s, await PlanAsync(await s.ServiceAsync(name, ct)));
            return;
        }
        Fix? fix = null;
        Service service = number is null ? await ServiceChange.RollBackAsync(s, name, ct) : await VersionedChange.MakeAsync(
            () => s.ServiceAsync(name, ct), static x => x.Meta?.Version, RestoreAsync, x => x.Spec.Equals(fix?.UpdateService.Spec));
        s.Output.WriteLine(service.Id);
        await ServiceProgress.FollowAsync(s, [service], wait, ct);

        Task<Fix> PlanAsync(Service of) =>
            ClientOf(s).PlanRollbackAsync(new() { ServiceId = of.Id, Revision = number ?? 0 }, cancellationToken: ct).OrUnsupportedAsync();

        async Task<Service> RestoreAsync(Service present)
        {
            fix = await PlanAsync(present);
            if (fix.Changes.Count == 0 && !present.IsPausedByFailure())
            {
                s.Around.Warn($"{present.Spec.Annotations.Name} already has the spec of revision {fix.Revision}");
                return present;
            }
            bool isPrevious = fix.UpdateService.Rollback == UpdateServiceRequest.Types.Rollback.Previous;
            await PlannedChange.WarnAsync(s, present, isPrevious ? present.PreviousSpec : fix.UpdateService.Spec, ct);
            return (await s.Control.UpdateServiceAsync(fix.UpdateService, cancellationToken: ct)).Service;
        }
    }

    private static void Show(Session s, Fix fix) => s.Output.WriteLine(s.Json ? JsonText.Of(fix) : string.Join(
        "\n  ", [$"{fix.Title}: replaces {UserText.Count(fix.ReplacedTasks, "running task")}", .. fix.Changes.Select(ChangeText.Of)]));

    private static async Task PromoteAsync(Session s, CancellationToken ct)
    {
        TimeSpan? wait = FollowFlags.Read(s);
        Service service = await s.ServiceAsync(s.One(Words, "service ID missing"), ct);
        var request = new PromoteServiceRequest { ServiceId = service.Id, Force = s.Flags.GetValue(Force) };
        service = (await ClientOf(s).PromoteAsync(request, cancellationToken: ct).OrUnsupportedAsync()).Service;
        s.Output.WriteLine(service.Id);
        await ServiceProgress.FollowAsync(s, [service], wait, ct);
    }

    private static Client ClientOf(Session s) => new(s.Connection.Invoker);
}
