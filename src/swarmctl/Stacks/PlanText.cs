using Skep.Api;
using Skep.Specs.Labels;
using Skep.Specs.Stacks;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Output;
using Swarmctl.Services;
using Action = Skep.V1.PlannedObject.Types.Action;

namespace Swarmctl.Stacks;

/// <summary>Prints the plan of a stack.</summary>
internal static class PlanText
{
    /// <summary>Prints the warnings and errors with their lines in the compose files. An error makes the command fail.</summary>
    public static void WriteProblems(Session s, StackSpec stack, StackPlan plan)
    {
        foreach (bool isError in (bool[])[false, true])
        {
            foreach (SpecProblem problem in isError ? plan.Errors : plan.Warnings)
            {
                ComposeFlags.Print(s, isError, null, problem.Message);
            }
            foreach (PlannedObject planned in plan.Objects)
            {
                foreach (SpecProblem problem in isError ? planned.Plan.Errors : planned.Plan.Warnings)
                {
                    string? location = StackLocations.Of(stack, planned.Kind, planned.Plan.Name, problem.Field);
                    ComposeFlags.Print(s, isError, location, $"{planned.Kind} {planned.Plan.Name}: {problem.Message}");
                }
            }
        }
    }

    public static void Write(TextWriter output, string stack, StackPlan plan)
    {
        List<PlannedObject> listed = [.. plan.Objects.Where(static x => x.Action != Action.None)];
        string[] counts =
        [
            .. Count(Action.Create, "to create"), .. Count(Action.Update, "to update"), .. Count(Action.Run, "to run"),
            .. Count(Action.Remove, "to remove"), .. Count(Action.None, "unchanged"),
        ];
        bool changes = listed.Exists(static x => x.Action != Action.Keep);
        output.WriteLine($"Plan for stack {stack}: {(changes ? string.Join(", ", counts) : "no changes")}");
        foreach (PlannedObject planned in listed)
        {
            output.WriteLine($"  {WireNames.Of(planned.Action).ToLowerInvariant(),-6}  {planned.Kind,-7}  "
                + $"{OneLine.Of(planned.Plan.Name)}{Effect(planned)}");
            foreach (FieldChange change in planned.Action == Action.Update ? planned.Plan.Changes : [])
            {
                output.WriteLine("            " + PlannedChange.Describe(change));
            }
        }
        if (plan.Owner.Length > 0)
        {
            output.WriteLine(OneLine.Of($"The stack belongs to {plan.Owner}."));
        }
        if (plan.NodeId.Length > 0)
        {
            output.WriteLine(OneLine.Of($"The whole stack stays on {plan.NodeName}."));
        }
        WriteDirectories(output, plan.Directories);
        HashSet<string> copies = [.. DirectoryCopies.In(plan.Directories).Select(static copy => copy.Volume)];
        WriteVolumes(output, [.. plan.Volumes.Where(volume => !copies.Contains(volume.Name))]);
        WriteFit(output, [.. plan.Objects.Select(static x => x.Plan).Where(static x => x.Fit is not null)], plan.Volumes);

        string[] Count(Action action, string what) => plan.Objects.Count(x => x.Action == action) is > 0 and int n ? [$"{n} {what}"] : [];
    }

    private static string Effect(PlannedObject planned) => planned switch
    {
        { Action: Action.Keep } => " (not in the file; --prune removes it)",
        { Action: Action.Update, Kind: "service" } when planned.Plan.Changes.Any(IsStart) => " (its tasks start)",
        { Action: Action.Update, Kind: "service", Plan.ReplacesTasks: true } => " (its tasks restart)",
        { Action: Action.Update, Kind: "service" } => " (no task restarts)",
        _ => "",
    };

    private static bool IsStart(FieldChange change) =>
        change.Field.Contains(SkepLabels.Stopped.Name, StringComparison.Ordinal) && change.To.Length == 0;

    private static void WriteDirectories(TextWriter output, IReadOnlyList<ProjectDirectory> directories)
    {
        if (directories.Count > 0)
        {
            output.WriteLine("Directories:");
        }
        foreach (ProjectDirectory directory in directories)
        {
            string use = directory.Kind switch
            {
                ProjectDirectory.Types.Kind.Bind => $"binds {directory.Path} on {directory.NodeName}, where its tasks stay",
                ProjectDirectory.Types.Kind.Copy =>
                    $"copied once into volume {directory.Volume} on {directory.NodeName}, where its tasks stay",
                _ => $"is the volume {directory.Volume}",
            };
            output.WriteLine(OneLine.Of($"  {directory.Name}: {use}"));
        }
    }

    private static void WriteVolumes(TextWriter output, List<PlannedVolume> volumes)
    {
        if (volumes.Count > 0)
        {
            output.WriteLine("Volumes:");
        }
        foreach (PlannedVolume volume in volumes)
        {
            string where = volume switch
            {
                { Fault.Length: > 0 } => $"its tasks will wait, because {volume.Fault}",
                { Adopted: true } => $"found on {string.Join(", ", volume.Nodes)}; its tasks use that data, and stay there",
                { Nodes.Count: > 0 } => $"on {string.Join(", ", volume.Nodes)}",
                { Pinned: true } => "new; it stays on the node of its first task",
                _ => "not pinned to a node",
            };
            output.WriteLine(OneLine.Of($"  {volume.Name} ({string.Join(", ", volume.Services)}): {where}"));
        }
    }

    private static void WriteFit(TextWriter output, List<SpecPlan> services, IEnumerable<PlannedVolume> volumes)
    {
        List<SpecPlan> lacking = [.. services.Where(static x => x.Fit.Reason is not null)];
        lacking.ForEach(x => output.WriteLine(OneLine.Of($"{x.Name}: {PlannedChange.Shortage(x.Fit)}")));
        if (services.Count > 0 && lacking.Count == 0 && volumes.All(static volume => volume.Fault.Length == 0))
        {
            output.WriteLine("All tasks fit.");
        }
    }
}
