using Microsoft.Extensions.Logging;
using Skep.Agent;
using Skep.Agent.Executors;
using Skep.Agent.Executors.Docker;
using Skep.Agent.Session;
using Skep.Node.DataPaths;
using Skep.Node.StateFiles;
using Skep.Node.Traffic;

namespace Skep.Node.Agents;

/// <summary>The tasks of a node whose daemon has stopped.</summary>
public static class NodeTasks
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    /// <summary>Stops all tasks and the traffic process, and removes what they left on the machine.</summary>
    /// <exception cref="NodeStartException">The node's daemon still runs, or a task does not stop.</exception>
    /// <exception cref="IOException">A link or a firewall rule cannot be removed.</exception>
    public static async Task RemoveAllAsync(NodeOptions options, ILoggerFactory logs, TimeProvider time, CancellationToken ct)
    {
        using var held = StateLock.Take(options.StateDirectory);
        await TrafficProcess.StopAsync(options.StateDirectory, time, ct);
        DockerExecutor containers = NodeExecutors.Containers(options, logs, time);
        await using IExecutor executor = NodeExecutors.Create(containers, options, logs);
        var agent = new NodeAgent(
            new AgentOptions
            {
                Directory = Path.Combine(options.StateDirectory, "worker"),
                Remotes = new Remotes([], new Random()),
                OpenChannel = static _ => throw new IOException("this node has left"),
                TlsInfo = static () => null,
                Time = time,
            },
            executor,
            logs.CreateLogger<NodeAgent>());
        agent.Leave();
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(ct);
        timeout.CancelAfter(Timeout);
        try
        {
            await agent.RunAsync(timeout.Token);
            await DataPathOwnership.GiveUpAsync(options.StateDirectory, timeout.Token);
            await containers.RemoveUnusedNetworksAsync(timeout.Token);
        }
        catch (TaskTemporaryException)
        {
            // Many nodes have no engine. Had it run one of the tasks, their removal would have waited for it.
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            throw new NodeStartException(
                $"the node's tasks did not stop within {Timeout.TotalMinutes:0} minutes. If some of them are containers, start the "
                + "container engine and try again");
        }
    }
}
