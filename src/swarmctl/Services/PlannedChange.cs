using System.CommandLine;
using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Specs;
using Skep.Specs.Labels;
using Skep.Specs.Validation;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Output;
using Swarmctl.Why;

namespace Swarmctl.Services;

/// <summary>
/// Plans the create or update of a service, and reports the plan. Docker Swarm and released managers lack the call; for them the plan is
/// computed locally.
/// </summary>
internal static class PlannedChange
{
    public static readonly Option<bool> DryRun = new("--dry-run")
    {
        Description = "print the errors, warnings, changed fields and whether the tasks fit, and change nothing",
    };

    // A change does not wait long for its warnings.
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    /// <summary>Prints the warnings and all errors of a change, and commits it if it has no errors.</summary>
    /// <param name="stored">The service to update; null for a new one.</param>
    public static async Task<Service> CommitAsync(
        Session s, Service? stored, ServiceSpec spec, Func<Task<Service>> commit, CancellationToken ct)
    {
        // A command that waits for the service reports a lack of capacity at its end.
        bool showsFit = s.Flags.GetValue(FollowFlags.Detach) && (stored is null || !KeepsTasks(stored.Spec, spec));

        // Local errors are not enforced: another kind of manager may accept the spec.
        SpecPlan plan = await OptionalAsync(s, token => RequestAsync(s, stored, spec, token), ct)
            ?? await LocalAsync(s, stored, spec, new(), showsFit, ct);
        Warn(s, plan.Warnings);
        if (plan.Errors is [.., var last])
        {
            plan.Errors.SkipLast(1).ToList().ForEach(error => s.Fail(error.Message));
            throw new UserException(last.Message);
        }
        Service service = await commit();
        Warn(s, ServiceWarnings.OfInactiveLabels(service).Except(plan.Warnings));
        if (showsFit && Shortage(plan.Fit) is { } shortage)
        {
            s.Around.Warn($"{shortage} More: swarmctl service why {spec.Annotations.Name}");
        }
        return service;
    }

    /// <summary>Prints the warnings of a spec that a rollback restores. The rollback itself reports the errors.</summary>
    public static async Task WarnAsync(Session s, Service stored, ServiceSpec? restored, CancellationToken ct)
    {
        if (restored is not null && await OptionalAsync(s, token => RequestAsync(s, stored, restored, token), ct) is { } plan)
        {
            Warn(s, plan.Warnings);
        }
    }

    /// <summary>Prints the plan of a change. The command fails if the plan has errors.</summary>
    public static async Task ShowAsync(Session s, Service? stored, ServiceSpec spec, CancellationToken ct)
    {
        SpecPlan plan;
        try
        {
            plan = await RequestAsync(s, stored, spec, ct);
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.Unimplemented)
        {
            plan = await LocalAsync(s, stored, spec, ServiceRules.Check(spec), withFit: true, ct);
            plan.Warnings.Add(new SpecProblem
            {
                Message = "the manager does not support plans, so the spec was validated locally; conflicts with other objects, such as "
                    + "names and ports, were not checked",
            });
        }
        Warn(s, plan.Warnings);
        foreach (SpecProblem error in plan.Errors)
        {
            s.Fail(error.Field.Length == 0 ? error.Message : $"{error.Field}: {error.Message}");
        }
        if (s.Json)
        {
            s.WriteJson(plan);
            return;
        }
        s.Output.WriteLine(OneLine.Of(
            plan.Errors.Count > 0 ? $"Service {plan.Name} would be rejected."
            : stored is null ? $"Service {plan.Name} would be created."
            : plan is { Changes: [], ReplacesTasks: false } ? $"Service {plan.Name} would not change."
            : $"Service {plan.Name} would be updated{(plan.ReplacesTasks ? ", and its tasks replaced" : "")}."));
        foreach (FieldChange change in plan.Changes)
        {
            s.Output.WriteLine("  " + Describe(change));
        }
        if (plan.Fit is { } fit)
        {
            s.Output.WriteLine(Shortage(fit) ?? $"{fit.FittingTasks} of {fit.WantedTasks} tasks fit.");
        }
    }

    public static string Describe(FieldChange change)
    {
        string after = change.To.Length == 0 ? "(none)" : change.To;
        return OneLine.Of($"{ChangeText.NameOf(change)}: {(change.From.Length == 0 ? change.To : $"{change.From} → {after}")}");
    }

    public static void Warn(Session s, IEnumerable<SpecProblem> warnings) =>
        warnings.ToList().ForEach(warning => s.Around.Warn(OneLine.Of(warning.Message)));

    private static async Task<SpecPlan> RequestAsync(Session s, Service? stored, ServiceSpec spec, CancellationToken ct) =>
        (await new Plans.PlansClient(s.Connection.Invoker).PlanAsync(
            new() { Services = { new PlannedService { Spec = spec, ServiceId = stored?.Id ?? "" } } }, cancellationToken: ct)).Services[0];

    private static async Task<SpecPlan> LocalAsync(
        Session s, Service? stored, ServiceSpec spec, SpecErrors errors, bool withFit, CancellationToken ct)
    {
        // A manager without plans would store a host option, and run the tasks without it.
        if (HostOptionRules.NeedsAdmission(spec, stored) is { } label
            && HostOptionRules.WhyNotAdmitted(label, await s.Names.AllNodesAsync(ct)) is { } why)
        {
            errors.Add($"annotations.labels.{label.Name}", why);
        }

        // It would also run a scheduled job immediately, and put an existing schedule out of effect.
        if (SkepLabels.Requested(spec).IsScheduled)
        {
            ScheduleRules.CheckManagers(spec, await s.Names.AllNodesAsync(ct), errors);
        }
        if (ReplicaRules.LabelsOf(spec).Any() && await s.Names.AllNodesAsync(ct) is var nodes)
        {
            ReplicaRules.CheckManagers(spec, () => nodes, errors);
        }
        SpecPlan plan = ServicePlans.Describe(
            stored?.Spec, spec, errors, ServiceWarnings.DependOnNodes(stored?.Spec, spec) ? await s.Names.AllNodesAsync(ct) : []);
        var request = new WillFitRequest { Spec = spec, ServiceId = stored?.Id ?? "" };
        plan.Fit = withFit && errors.All.Count == 0
            ? await OptionalAsync(s, token => WhyCommands.Client(s).WillFitAsync(request, cancellationToken: token).ResponseAsync, ct)
            : null;
        return plan;
    }

    // Null if the call fails or times out. If the manager is unreachable, the change itself reports that.
    private static async Task<T?> OptionalAsync<T>(Session s, Func<CancellationToken, Task<T>> call, CancellationToken ct)
        where T : class
    {
        using var timeout = new CancellationTokenSource(Timeout, s.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(ct, timeout.Token);
        try
        {
            return await call(either.Token);
        }
        catch (Exception e) when (e is RpcException || (e is OperationCanceledException && !ct.IsCancellationRequested))
        {
            return null;
        }
    }

    private static bool KeepsTasks(ServiceSpec before, ServiceSpec after) => !after.IsJob()
        && Equals(before.Task, after.Task) && Equals(before.Endpoint, after.Endpoint) && Equals(before.Replicated, after.Replicated);

    /// <summary>Which tasks do not fit, and why; null if all fit.</summary>
    public static string? Shortage(WillFitResponse? fit)
    {
        if (fit?.Reason is not { } reason)
        {
            return null;
        }
        ulong without = fit.WantedTasks - fit.FittingTasks;
        string what = fit.WantedTasks == 0 ? "no node will run a task"
            : $"{without} of {fit.WantedTasks} tasks {(without == 1 ? "does" : "do")} not fit";
        string held = fit.HeldTasks == 0 ? ""
            : $" The update waits for {(without == 1 ? "it" : "them")}, and {fit.HeldTasks} running "
            + $"{(fit.HeldTasks == 1 ? "task keeps its" : "tasks keep their")} old settings.";
        return $"{what}: {reason.Summary}.{held}";
    }
}
