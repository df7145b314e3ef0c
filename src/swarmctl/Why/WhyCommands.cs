using System.CommandLine;
using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Specs.Schedules;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Output;

namespace Swarmctl.Why;

/// <summary><c>task why</c> and <c>service why</c>: explain what a task or service is waiting for, and how to fix it.</summary>
internal static class WhyCommands
{
    public static Func<Session, CancellationToken, Task> TaskAsync(Argument<string[]> words) => async (s, ct) =>
    {
        var request = new WhyTaskRequest { TaskId = s.One(words, "task ID missing"), WithOutput = true };
        WhyTaskResponse response = await Client(s).WhyTaskAsync(request, cancellationToken: ct);
        if (s.Json)
        {
            s.WriteJson(response.Task);
            return;
        }
        Write(s, response.Task, "");
    };

    public static Func<Session, CancellationToken, Task> ServiceAsync(Argument<string[]> words) => async (s, ct) =>
    {
        var request = new WhyServiceRequest { Service = s.One(words, "service ID missing"), WithOutput = true };
        ServiceExplanation service = (await Client(s).WhyServiceAsync(request, cancellationToken: ct)).Service;
        if (s.Json)
        {
            s.WriteJson(service);
            return;
        }
        Write(s, service);
    };

    public static void Write(Session s, ServiceExplanation service)
    {
        s.Output.WriteLine(OneLine.Of($"{service.Name} ({service.Mode}): {SummaryOf(service)}"));
        WriteReasons(s, service.Reasons, "");
        if (service is { Converged: false, Revision: { Number: > 1 } revision })
        {
            string author = revision.Author.Length > 0 ? $" by {OneLine.Of(revision.Author)}" : "";
            s.Output.WriteLine($"  last change: revision {revision.Number}{author}, {HumanTime.Ago(revision.CreatedAt, s.Now)}");
            s.Output.Write(string.Concat(revision.Changes.Select(static change => $"    {ChangeText.Of(change)}\n")));
        }
        foreach (Reason note in service.Notes)
        {
            s.Output.WriteLine($"  note: {OneLine.Of(note.Summary)}");
        }
        foreach (IGrouping<object, TaskExplanation> alike in service.Tasks.GroupBy(static object (t) =>
            t is { NodeName: "", Reasons: [{ Kind: Reason.Types.Kind.NoNode or Reason.Types.Kind.NoShare } only] } ? only.Summary : t))
        {
            s.Output.WriteLine();
            Write(s, alike.First(), "  ");
            if (alike.Count() > 1)
            {
                s.Output.WriteLine($"    the same for {string.Join(", ", alike.Skip(1).Select(static t => t.Name))}");
            }
        }
        if (service.MoreTasks > 0)
        {
            s.Output.WriteLine($"\n  and {service.MoreTasks} more tasks that are not in their desired state");
        }
    }

    /// <summary>The client for a call that Skep's managers implement, and Docker's do not.</summary>
    public static Skep.V1.Why.WhyClient Client(Session s) => new(s.Connection.Invoker);

    private static string SummaryOf(ServiceExplanation service)
    {
        if (service.Schedule is { } schedule && schedule.InProgress() is null)
        {
            return $"scheduled for {schedule.Describe()}";
        }
        string lost = service.LostTasks > 0 ? $", {service.LostTasks} lost" : "";
        if (service.Mode.EndsWith("-job", StringComparison.Ordinal))
        {
            return $"{service.CompletedTasks} of {service.WantedTasks} tasks are complete, {service.RunningTasks} run{lost}";
        }
        string running = $"{service.RunningTasks} of {service.WantedTasks} tasks running{lost}";
        if (lost.Length > 0)
        {
            return running;
        }
        if (!service.Converged)
        {
            // Full numbers alone would read as good news.
            return service.RunningTasks > 0 && service.RunningTasks >= service.WantedTasks ? $"{running}, but not converged" : running;
        }
        return service.Reasons.Any(static reason => reason.Kind == Reason.Types.Kind.Route)
            ? $"{running}, but a route has a problem"
            : $"{running}; converged";
    }

    private static void Write(Session s, TaskExplanation task, string indent)
    {
        string node = task.NodeName.Length > 0 ? $" on {task.NodeName}" : "";
        bool isFine = task is { AsDesired: true, State: not (TaskState.Failed or TaskState.Rejected) };
        s.Output.WriteLine(
            $"{indent}{task.Name} ({task.TaskId}){node}: {(task.Lost ? LostTasks.StateName : WireNames.Of(task.State))}, desired "
            + $"{WireNames.Of(task.DesiredState)}{(isFine ? "; OK" : "")}");
        WriteReasons(s, task.Reasons, indent);
    }

    private static void WriteReasons(Session s, IEnumerable<Reason> reasons, string indent)
    {
        foreach (Reason reason in reasons)
        {
            s.Output.WriteLine($"{indent}  {OneLine.Of(reason.Summary)}");

            // If there is only one filter, the summary of the reason may already contain its text.
            bool said = reason.Filters is [var only] && reason.Summary.EndsWith(only.Summary, StringComparison.Ordinal);
            foreach (FilterExplanation filter in said ? [] : reason.Filters.AsEnumerable())
            {
                string nodes = filter.Nodes == 1 ? "1 node" : $"{filter.Nodes} nodes";
                string line = filter.Summary.StartsWith(nodes, StringComparison.Ordinal) ? filter.Summary : $"{nodes}: {filter.Summary}";
                s.Output.WriteLine($"{indent}    {line}");
                WriteFix(s, filter.Mend, indent + "    ");
            }
            if (reason.EngineMessage.Length > 0 && !reason.Summary.Contains(reason.EngineMessage, StringComparison.Ordinal))
            {
                s.Output.WriteLine($"{indent}    error from the node: {OneLine.Of(reason.EngineMessage)}");
            }
            foreach (string line in reason.Output)
            {
                s.Output.WriteLine($"{indent}    | {OneLine.Of(line)}");
            }
            if (reason.NextTryAt is not null)
            {
                s.Output.WriteLine($"{indent}    next attempt: {HumanTime.Ago(reason.NextTryAt, s.Now)}");
            }
            if (said || reason.Filters.All(f => f.Mend != reason.Mend))
            {
                WriteFix(s, reason.Mend, indent + "  ");
            }
        }
    }

    private static void WriteFix(Session s, string fix, string indent)
    {
        if (fix.Length > 0)
        {
            s.Output.WriteLine($"{indent}  → {fix}");
        }
    }
}
