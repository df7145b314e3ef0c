using Microsoft.Extensions.Logging;
using Skep.Agent.Channels;
using Skep.Api;
using Skep.Networking.Model;
using Skep.V1;

namespace Skep.Agent.Session;

/// <summary>
/// Reports this machine's problems to the managers: when they change, and at the start of each session, because a new leader does not know
/// them.
/// </summary>
internal sealed class HealthReports(TimeProvider time)
{
    private const int MaxNetworkFindings = 16;

    private readonly Lock _gate = new();
    private NodeHealthReport? _checks;
    private IReadOnlyList<CheckFinding> _disks = [], _logs = [];
    private IReadOnlyList<NetworkProblem> _network = [], _dataPlane = [];
    private NodeHealthReport? _latest;
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Replaces the results of the machine's checks. Nothing is sent if they are the same as before.</summary>
    public void Set(NodeHealthReport report)
    {
        lock (_gate)
        {
            _checks = report;
            Combine();
        }
    }

    /// <summary>Replaces the findings about full disks.</summary>
    public void SetDisks(IReadOnlyList<CheckFinding> findings)
    {
        lock (_gate)
        {
            _disks = findings;
            Combine();
        }
    }

    /// <summary>Sets why the node cannot keep the logs of tasks; null if it can.</summary>
    public void SetLogFailure(string? reason)
    {
        lock (_gate)
        {
            _logs = reason is null ? [] : [new() { Name = CheckLine.TaskLogs, Level = CheckFinding.Types.Level.Warning, Text = reason }];
            Combine();
        }
    }

    /// <summary>Replaces the findings about the node's networking.</summary>
    public void SetNetwork(IReadOnlyList<NetworkProblem> problems)
    {
        lock (_gate)
        {
            _network = problems;
            Combine();
        }
    }

    /// <summary>Replaces the findings about the machine's data plane.</summary>
    public void SetDataPlane(IReadOnlyList<NetworkProblem> problems)
    {
        lock (_gate)
        {
            _dataPlane = problems;
            Combine();
        }
    }

    /// <summary>Runs for as long as a session does.</summary>
    public Task RunAsync(NodeHealth.NodeHealthClient client, Random random, ILogger logger, CancellationToken ct)
    {
        return new ReconnectingCall("health reports", time, random, logger).RunAsync(ReportChangesAsync, ct);

        async Task ReportChangesAsync(Action served)
        {
            while (true)
            {
                (NodeHealthReport? report, Task changed) = Latest();
                if (report is not null)
                {
                    await client.ReportAsync(report, cancellationToken: ct);
                    served();
                }

                await changed.WaitAsync(ct);
            }
        }
    }

    private void Combine()
    {
        IEnumerable<CheckFinding> network = _network.Concat(_dataPlane).Take(MaxNetworkFindings).Select(static p =>
            new CheckFinding { Name = "network", Level = CheckFinding.Types.Level.Warning, Text = p.Text, ServiceId = p.ServiceId });

        // Before the checks have run, an empty report would say that they have passed.
        NodeHealthReport? report = _checks is null ? null : new() { Findings = { _checks.Findings, _disks, _logs, network } };
        if (!Equals(report, _latest))
        {
            _latest = report;
            _changed.SetResult();
            _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
        }
    }

    private (NodeHealthReport? Report, Task Changed) Latest()
    {
        lock (_gate)
        {
            return (_latest, _changed.Task);
        }
    }
}
