using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Specs;
using Skep.Specs.Notations;
using Condition = Docker.Swarmkit.V1.RestartPolicy.Types.RestartCondition;

namespace Skep.Compose.Translation;

/// <summary>How many tasks a service has, whether it is a job, and when its tasks are restarted.</summary>
internal static class ModeKeys
{
    /// <summary>How often a failed task of an awaited job is retried, unless the file sets a limit.</summary>
    public const ulong JobRetries = 3;

    private static readonly string[] Modes = ["replicated", "global", "replicated-job", "global-job"];

    public static void Apply(ServiceDraft service)
    {
        ApplyMode(service);
        Setting policy = service["deploy"]["restart_policy"], restart = service["restart"];
        if (policy.Exists && restart.IsSet)
        {
            restart.Warning("ignored: deploy.restart_policy applies");
        }
        Setting origin = service.For("task.restart", policy.Exists ? policy : restart);
        RestartPolicy? chosen = !policy.Exists ? restart.Parse(ParseRestart) : new()
        {
            Condition = policy["condition"].Text switch
            {
                // Compose also accepts the words of restart here.
                "always" or "unless-stopped" => Condition.Any,
                "no" => Condition.None,
                _ => policy["condition"].Choice<Condition>() ?? Condition.Any,
            },
            Delay = policy["delay"].Duration,
            MaxAttempts = policy["max_attempts"].Count ?? 0,
            Window = policy["window"].Duration,
        };

        // Without a limit, a job that always fails would keep the deployment waiting until its timeout.
        if (service.IsAwaited && chosen?.Condition != Condition.None)
        {
            if (chosen is { Condition: Condition.Any } && (!policy.Exists || policy["condition"].IsSet))
            {
                origin.Warning("the service is a job, because another waits for its completion; it is restarted only if it fails");
            }
            chosen ??= new();
            chosen.Condition = Condition.OnFailure;
            chosen.MaxAttempts = chosen.MaxAttempts > 0 ? chosen.MaxAttempts : JobRetries;
        }
        service.Spec.Task.Restart = chosen;
    }

    private static void ApplyMode(ServiceDraft service)
    {
        ServiceSpec spec = service.Spec;
        string mode = service["deploy"]["mode"].Parse(static text => Scalars.ParseChoice(text, Modes)) ?? Modes[0];
        bool isJob = service.IsAwaited || service.IsScheduled || mode.EndsWith("-job", StringComparison.Ordinal);
        Setting replicas = ResourceKeys.Either(service["deploy"]["replicas"], service["scale"]);
        ulong count = service.For(isJob ? "replicated_job" : "replicated", replicas).Count ?? 1;
        count = service.CronjobReplicas ?? count;
        switch (mode.StartsWith("global", StringComparison.Ordinal), isJob)
        {
            case (true, true):
                spec.GlobalJob = new();
                break;
            case (true, false):
                spec.Global = new();
                break;
            case (false, true):
                spec.ReplicatedJob = new() { MaxConcurrent = count, TotalCompletions = count };
                break;
            default:
                spec.Replicated = new() { Replicas = count };
                service.Result.KeepsReplicas = !replicas.IsSet;
                break;
        }
        if (spec.IsGlobal() && replicas.IsSet)
        {
            replicas.Warning("ignored: a global service has one task on each node");
        }
    }

    private static RestartPolicy ParseRestart(string text) => text.Split(':', 2) switch
    {
        ["always" or "unless-stopped"] => new() { Condition = Condition.Any },
        ["no" or "false"] => new() { Condition = Condition.None },
        ["on-failure"] => new() { Condition = Condition.OnFailure },
        ["on-failure", var attempts] => new() { Condition = Condition.OnFailure, MaxAttempts = Scalars.ParseCount(attempts) },
        _ => throw new NotationException(UserText.Short(text), "expected no, always, unless-stopped or on-failure[:ATTEMPTS]"),
    };
}
