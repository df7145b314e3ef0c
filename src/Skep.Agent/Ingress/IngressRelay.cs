using System.Net;
using Docker.Swarmkit.V1;
using Microsoft.Extensions.Logging;

namespace Skep.Agent.Ingress;

/// <summary>
/// Makes ports that services publish in ingress mode available on this machine. If a node runs tasks of a service, it listens on the
/// published port and forwards connections to these tasks round-robin. Other nodes do not listen.
/// </summary>
/// <param name="problem">Called with a task and the reason if a port of the task is not open; with an empty text when it is.</param>
/// <param name="limits">The limits for each port.</param>
internal sealed class IngressRelay(Action<string, string> problem, RelayLimits limits, TimeProvider time, ILogger logger) : IAsyncDisposable
{
    private readonly Lock _gate = new();
    private readonly CancellationTokenSource _connections = new();
    private readonly Dictionary<(PortConfig.Types.Protocol, uint), PublishedPort> _ports = [];

    /// <summary>The ports of a task that this relay forwards.</summary>
    public static IEnumerable<PortConfig> PortsOf(SwarmTask task) => task.Endpoint?.Ports.Where(p =>
        p.PublishMode == PortConfig.Types.PublishMode.Ingress && p.PublishedPort is > 0 and <= IPEndPoint.MaxPort
        && p.TargetPort is > 0 and <= IPEndPoint.MaxPort && p.Protocol != PortConfig.Types.Protocol.Sctp) ?? [];

    /// <summary>Starts forwarding the task's ports to a running task.</summary>
    public void Add(SwarmTask task, IPAddress address)
    {
        foreach (PortConfig port in PortsOf(task))
        {
            PublishedPort? open;
            lock (_gate)
            {
                (PortConfig.Types.Protocol Protocol, uint PublishedPort) key = (port.Protocol, port.PublishedPort);
                if (!_ports.TryGetValue(key, out open))
                {
                    open = new PublishedPort(
                        (int)port.PublishedPort, port.Protocol, limits, text => Report(key, text), time, logger, _connections.Token);
                    _ports.Add(key, open);
                }

                open.Backends.Set(task.Id, new IPEndPoint(address, (int)port.TargetPort));
            }

            if (open.Problem.Length > 0)
            {
                problem(task.Id, open.Problem);
            }
        }
    }

    /// <summary>Removes a task. Its connections continue until it ends them. A port without tasks is closed.</summary>
    public async Task RemoveAsync(string taskId)
    {
        List<PublishedPort> closed = [];
        lock (_gate)
        {
            foreach (((PortConfig.Types.Protocol, uint) key, PublishedPort? port) in _ports.ToList())
            {
                if (port.Backends.Remove(taskId) && port.Backends.IsEmpty)
                {
                    _ports.Remove(key);
                    closed.Add(port);
                }
            }
        }

        foreach (PublishedPort port in closed)
        {
            await port.DisposeAsync();
        }
    }

    public async ValueTask DisposeAsync()
    {
        List<PublishedPort> all;
        lock (_gate)
        {
            all = [.. _ports.Values];
            _ports.Clear();
        }

        foreach (PublishedPort port in all)
        {
            await port.DisposeAsync();
        }

        await _connections.CancelAsync();
        _connections.Dispose();
    }

    private void Report((PortConfig.Types.Protocol, uint) key, string text)
    {
        List<string> tasks;
        lock (_gate)
        {
            tasks = _ports.TryGetValue(key, out PublishedPort? port) ? [.. port.Backends.TaskIds] : [];
        }

        foreach (string task in tasks)
        {
            problem(task, text);
        }
    }
}
