using System.Runtime.CompilerServices;
using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.V1;
using Result = Skep.V1.NetworkStep.Types.Result;

namespace Skep.Manager.Why;

/// <summary>Tests a path step by step, and stops at the first step that fails or cannot be tested.</summary>
/// <param name="send">Sends a request to a node, and returns its response or why there is none.</param>
internal sealed class PathTester(
    Func<Node, ConnectionRequest, TimeSpan, CancellationToken, Task<(ConnectionEnd? End, string Failure)>> send)
{
    private const int MaxNameChars = 253;
    private const int MaxLabelChars = 63;

    // Longer than the agent takes for any probe.
    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(15);

    /// <exception cref="Grpc.Core.RpcException">The request is invalid.</exception>
    public static void Validate(WhyNetworkRequest request)
    {
        if (request.FromCase == WhyNetworkRequest.FromOneofCase.None)
        {
            throw Refusal.Invalid("the service ID or task ID of the source must be provided");
        }
        string name = request.To.EndsWith('.') ? request.To[..^1] : request.To;
        if (name.Length > MaxNameChars || !name.Split('.').All(static label =>
            label.Length is > 0 and <= MaxLabelChars && label.All(static c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_')))
        {
            throw Refusal.Invalid(
                $"{UserText.Quote(UserText.Short(request.To))} is not a DNS name: expected a service, an alias, tasks.SERVICE or a task");
        }
        if (request.Port > ushort.MaxValue)
        {
            throw Refusal.Invalid($"port {request.Port} is invalid: expected 1 to {ushort.MaxValue}, or 0 for none");
        }
    }

    public async Task<NetworkExplanation> TestAsync(PathFacts facts, WhyNetworkRequest request, CancellationToken ct)
    {
        var explanation = new NetworkExplanation();
        await foreach (NetworkStep step in StepsAsync(facts, request, ct))
        {
            explanation.Steps.Add(step);
            explanation.Ok = step.Result is Result.Passed or Result.Skipped;
            if (!explanation.Ok)
            {
                break;
            }
        }
        return explanation;
    }

    /// <inheritdoc cref="PathSampler"/>
    public async Task<ConnectProbe.Types.Outcome?> SampleAsync(PlacedTask from, PlacedTask to, CancellationToken ct)
    {
        var request = new NetworkProbeRequest { Addresses = { to.Address }, Port = PathSampler.ClosedPort, IsPeriodic = true };
        return (await ProbeAsync(from, request, ct)).Result?.Connections.FirstOrDefault()?.Outcome;
    }

    private async IAsyncEnumerable<NetworkStep> StepsAsync(
        PathFacts facts, WhyNetworkRequest request, [EnumeratorCancellation] CancellationToken ct)
    {
        yield return PathSteps.Source(facts, request.HasTaskId);
        PlacedTask source = facts.Source!;
        foreach (NetworkStep step in PathSteps.BuiltIn(facts))
        {
            yield return step;
        }
        if (PathSteps.Network(facts) is { } network)
        {
            yield return network;
            yield return PathSteps.Tasks(facts);
        }
        else if (request.AnyLabel.Count > 0)
        {
            // A lookup would reveal whether another team has a service of this name.
            yield return PathSteps.UnknownName(facts, null);
        }

        (NetworkProbeResult? probes, string failure) = await ProbeAsync(source, new() { Name = facts.To }, ct);
        LookupProbe? lookup = probes?.Lookup;
        yield return lookup is null ? PathSteps.NotTested("name", source, failure)
            : facts.Destinations.Length == 0 ? PathSteps.UnknownName(facts, lookup)
            : PathSteps.Name(facts, lookup);

        var route = new Route(source, PathSteps.Resolved(facts, lookup!)!, facts.Port);
        (probes, failure) = await ProbeAsync(source, route.Request(), ct);
        yield return probes is null ? PathSteps.NotTested("tunnel", source, failure) : route.Tunnel(probes);
        yield return route.Mtu(probes!);

        // The listeners are only a hint, so the step does not depend on that node's response.
        NetworkProbeResult? inside =
            route.Refusing(probes!) is { } refusing ? (await ProbeAsync(refusing, new() { Listeners = true }, ct)).Result : null;
        yield return route.Port(probes!, inside?.Listeners ?? []);
    }

    private async Task<(NetworkProbeResult? Result, string Failure)> ProbeAsync(
        PlacedTask task, NetworkProbeRequest probe, CancellationToken ct)
    {
        (ConnectionEnd? end, string failure) = await send(task.Node, new() { TaskId = task.Task.Id, Probe = probe }, ProbeTimeout, ct);
        return (end?.Probe, end?.Error ?? failure);
    }
}
