using System.CommandLine;
using Grpc.Core;
using Skep.Api;
using Skep.Specs;
using Skep.Specs.Labels;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Output;
using Swarmctl.Why;

namespace Swarmctl.Stacks;

/// <summary><c>stack why</c>: the latest deployment, and the explanation of each service that is not ready.</summary>
internal static class WhyStackCommand
{
    // Each explanation may fetch the output of failed tasks from their nodes.
    private const int MaxExplained = 20;

    public static Command Make() => CommandFactory.Make(
        "why", "Explain what a stack is waiting for or why its deployment failed, and how to fix it", RunAsync,
        [ComposeFlags.Name, .. ComposeFlags.ForName]);

    /// <summary>Such as <c>failed 2 minutes ago</c>.</summary>
    public static string StateOf(Deployment deployment, DateTimeOffset now) => deployment.State == Deployment.Types.State.Running
        ? $"running, started {HumanTime.Ago(deployment.StartedAt, now)}"
        : $"{WireNames.Of(deployment.State).ToLowerInvariant()} {HumanTime.Ago(deployment.EndedAt, now)}";

    private static async Task RunAsync(Session s, CancellationToken ct)
    {
        string name = ComposeFlags.NameOf(s);
        GetStackResponse stack = await StackCalls.CallAsync(s, c => c.GetAsync(new() { Name = name }, cancellationToken: ct));
        List<ServiceRow> troubled = [.. stack.Services.Where(IsTroubled).OrderBy(static x => x.State)];

        // A service that is ready may still have a route or a port that does not work.
        IEnumerable<ServiceRow> exposed =
            stack.Services.Where(static x => !IsTroubled(x) && (x.Ports.Count > 0 || StackRoutes.MayHaveAny(x)));
        IEnumerable<ServiceRow> asked = troubled.Concat(exposed).Take(MaxExplained);
        ServiceExplanation?[] all = await Task.WhenAll(asked.Select(x => ExplainAsync(s, x, ct)));
        HashSet<string> predecessors = [.. troubled.Where(IsPredecessor).Select(static x => x.Name)];
        List<ServiceExplanation> explained =
            [.. all.OfType<ServiceExplanation>().Where(x => !x.Converged || IsImpaired(x) || predecessors.Contains(x.Name))];
        if (s.Json)
        {
            WriteJson(s, stack, explained);
            return;
        }
        int stopped = stack.Services.Count(static x => x.Labels.GetValueOrDefault(SkepLabels.Stopped.Name) == StoppedServices.Stopped);
        string advice = stack.WhyBlocked.Length > 0 ? OneLine.Of(stack.WhyBlocked) : $"to start them: swarmctl stack start {name}";
        s.Output.WriteLine(stopped > 0
            ? $"{name}: {stopped} of {stack.Services.Count} services are stopped; {advice}"
            : $"{name}: {stack.Services.Count - troubled.Count} of {stack.Services.Count} services are ready");
        foreach (DeploymentStep step in stack.Pending.Where(static step => step.Message.Length > 0))
        {
            s.Output.WriteLine(OneLine.Of($"  {step.Service}: {step.Message}"));
        }
        if (stack.Deployment is { } deployment)
        {
            string message = deployment.Message.Length == 0 ? "" : ": " + OneLine.Of(deployment.Message);
            s.Output.WriteLine($"Deployment {deployment.Number} {StateOf(deployment, s.Now)}{message}");
            foreach (DeploymentStep step in deployment.Steps.Where(static x => x.State != DeploymentStep.Types.State.Done))
            {
                s.Output.WriteLine($"  {step.Service}: {DeploymentProgress.Describe(step)}");
            }
        }
        foreach (ServiceExplanation service in explained)
        {
            s.Output.WriteLine();
            WhyCommands.Write(s, service);
        }
        if (troubled.Count > MaxExplained)
        {
            s.Output.WriteLine(
                $"\nand {troubled.Count - MaxExplained} more services that are not ready: see swarmctl stack services {name}");
        }
    }

    private static bool IsTroubled(ServiceRow service) => !IsReady(service) || IsPredecessor(service);

    // A rename has scaled it to 0, so it counts as converged.
    private static bool IsPredecessor(ServiceRow service) => service.Labels.ContainsKey(StackLabels.StoppedFor);

    private static bool IsImpaired(ServiceExplanation service) => service.Reasons.Any(static reason => reason.Kind
        is Reason.Types.Kind.Route or Reason.Types.Kind.SiteCertificate or Reason.Types.Kind.Network or Reason.Types.Kind.NodeNetwork);

    public static bool IsReady(ServiceRow service) =>
        service.State is ServiceRow.Types.State.Running or ServiceRow.Types.State.Complete or ServiceRow.Types.State.Stopped
            or ServiceRow.Types.State.Scheduled;

    // Null if the service has been removed meanwhile.
    private static async Task<ServiceExplanation?> ExplainAsync(Session s, ServiceRow service, CancellationToken ct)
    {
        try
        {
            var request = new WhyServiceRequest { Service = service.Id, WithOutput = true };
            return (await WhyCommands.Client(s).WhyServiceAsync(request, cancellationToken: ct)).Service;
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.NotFound)
        {
            return null;
        }
    }

    private static void WriteJson(Session s, GetStackResponse stack, List<ServiceExplanation> explained) => s.WriteJsonObject(json =>
    {
        if (stack.Deployment is not null)
        {
            json.WritePropertyName("deployment");
            json.WriteRawValue(JsonText.Of(stack.Deployment));
        }
        json.WritePropertyName("services");
        json.WriteRawValue(JsonText.Of(stack.Services));
        json.WritePropertyName("explanations");
        json.WriteRawValue(JsonText.Of(explained));
    });
}
